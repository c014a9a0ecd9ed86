secrets_api_sources = files(
    'agent.c',
    'answers.c',
    'codec.c',
    'codec_variables.c',
    'delivery.c',
    'jobs.c',
    'keys.c',
    'peers.c',
    'plugin.c',
    'ring.c',
    'rotation.c',
    'routes.c',
    'run_copies.c',
    'sealing.c',
)
# sealing.c loads OpenSSL when it is first needed.
plugin_list += {'api_secrets': {'sources': secrets_api_sources,
    'deps': [declare_dependency(link_with: mu_join), dep_map, dep_common, dep_http_wire, dep_jansson, dep_ssl.partial_dependency(compile_args: true, includes: true)]}}
