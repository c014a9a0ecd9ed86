# The files of lib/ that the program `muster` needs. -Dclient_only=true compiles no others. tests/lint/client.py checks the list.
client_lib_sources = []
foreach folder, names : {
    'apps': ['mounts/manifest', 'mounts/merge', 'mounts/moves', 'mounts/parameters'],
    'backup': ['backup_file'],
    'base': ['alloc', 'arena', 'base64', 'buf', 'check', 'decimal', 'error', 'hash', 'json_writer', 'map', 'nearest', 'parse', 'text', 'time', 'units', 'utf8', 'vec'],
    'codec': ['json_tree', 'json_util'],
    'containers': ['images/codec_credentials', 'images/codec_oci', 'volume_files'],
    'credentials': ['credentials', 'digest', 'json_place'],
    'definitions': ['changes/codec_hiding', 'changes/codec_service_summary', 'changes/hiding', 'json/fault', 'json/number_texts'],
    'domain': ['ids', 'reservation', 'resource_value', 'resources', 'role', 'texts'],
    'join': ['as_owner', 'authority', 'header_limit', 'join_tokens', 'one_port', 'roster', 'roster_dir', 'secrets_key', 'secure_dir'],
    'kit': ['close', 'files', 'http_wire', 'program_call', 'tree'],
    'peers': ['older/words', 'tunnel'],
    'rights': ['settings'],
    'system': ['clock', 'curl_library', 'file', 'floating_mark', 'host_address', 'programs', 'socket_owner', 'tcp_peer'],
    'tls': ['openssl_library'],
}
    foreach name : names
        client_lib_sources += files('..' / folder / name + '.c')
    endforeach
endforeach
