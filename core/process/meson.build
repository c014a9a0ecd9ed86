runtime_sources += files(
    'access_setup.c',
    'agent_role.c',
    'backup_setup.c',
    'certificates.c',
    'core_calls.c',
    'executor_tokens.c',
    'framework_role.c',
    'host_names.c',
    'local_gate.c',
    'master_role.c',
    'own_machine.c',
    'plugin_life.c',
    'process.c',
    'roles.c',
    'startup.c',
    'startup_help.c',
    'version.c',
)
# The text of muster(8), cut at the places where startup_help.c prints a list of flags.
man_text = import('fs').read('muster.8.in').replace('\\', '\\\\').replace('"', '\\"').replace('\n', '\\n').split('@LIST@\\n')
configure_file(output: 'man_text.h', configuration: {
    'MAN_HEAD': '"' + man_text[0] + '"', 'MAN_ENVIRONMENT': '"' + man_text[1] + '"', 'MAN_REFUSED': '"' + man_text[2] + '"', 'MAN_TAIL': '"' + man_text[3] + '"'})
