# For ../extensions.py. name: [roles, the interface that it offers, the bits of its flag, the interface that it needs]
test_extensions = []
foreach name, x : {
        'asks': ['MU_ROLE_MASTER', 'NULL', '0'],
        'gives': ['MU_ROLE_MASTER', '"greeting"', 'MU_FLAG_GLOBAL_NAME'],
        'rival': ['MU_ROLE_MASTER|MU_ROLE_AGENT', '"greeting"', '0'],
        'of_agents': ['MU_ROLE_AGENT', '"greeting"', '0'],
        'of_apps': ['MU_ROLE_SCHEDULER', 'NULL', '0'],
        'middle': ['MU_ROLE_MASTER', '"relay"', '0', '"greeting"'],
        'last': ['MU_ROLE_MASTER', 'NULL', '0', '"relay"'],
        'roleless': ['0', 'NULL', '0'],
        'bad_name': ['MU_ROLE_MASTER', '"A b"', '0'],
    }
    test_extensions += shared_module('extension_' + name, 'extension.c', name_prefix: '', include_directories: inc_public, link_with: libmuster,
        c_args: ['-DX_NAME="@0@"'.format(name), '-DX_ROLES=' + x[0], '-DX_OFFERS=' + x[1], '-DX_BITS=' + x[2], '-DX_NEEDS=' + x.get(3, 'NULL')])
endforeach
test_extensions_dir = meson.current_build_dir()
