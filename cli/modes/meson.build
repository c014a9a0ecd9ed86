mu_modes = static_library('mu_modes', 'leader/find_leader.c', 'log/log_tool.c', 'remote/remote_master.c', 'remote/scheduler_client.c',
    include_directories: [inc_public, inc_core], pic: true, gnu_symbol_visibility: 'hidden', dependencies: [dep_build_id, dep_uv])
