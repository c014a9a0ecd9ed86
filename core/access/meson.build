runtime_sources += files(
    'acl_actions.c',
    'acl_review.c',
    'acls.c',
    'gate.c',
    'join_server.c',
    'permissions.c',
    'rate_limits.c',
    'sender.c',
    'sessions.c',
    'throttle.c',
    'token.c',
)
