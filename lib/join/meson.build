join_sources = files(
    'as_owner.c',
    'authority.c',
    'header_limit.c',
    'join_tokens.c',
    'one_port.c', 'roster.c',
    'roster_dir.c',
    'secrets_key.c',
    'secure_dir.c',
)
