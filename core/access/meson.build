runtime_sources += files(
    'acls.c',
    'gate.c',
    'permissions.c',
    'rate_limits.c',
    'sessions.c',
    'throttle.c',
    'token.c',
)
