runtime_sources += files(
    'acl_review.c',
    'acls.c',
    'gate.c',
    'join_server.c',
    'permissions.c',
    'rate_limits.c',
    'sessions.c',
    'throttle.c',
    'token.c',
)
