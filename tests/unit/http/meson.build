# The HTTP server and client over loopback. The router and RecordIO are tested without a socket.
if dep_cmocka.found()
    foreach name : ['router', 'recordio', 'identity']
        test('http_' + name, executable('test_http_' + name, 'test_http_' + name + '.c', dependencies: test_dep),
            suite: ['unit', 'threads'], timeout: 60)
    endforeach
    http_fixture = static_library('http_fixture', 'http_fixture.c', 'stream_user.c', 'tls_client.c', dependencies: test_dep)
    foreach name : ['server', 'crowd', 'malformed', 'limits', 'bodies', 'streams', 'client', 'origin', 'take', 'traffic', 'tls',
            'gate', 'share']
        program = executable('test_http_' + name, 'test_http_' + name + '.c',
            link_with: http_fixture, dependencies: [test_dep, dep_zlib, dep_llhttp])
        test('http_' + name, program, suite: ['unit', 'threads'], timeout: 60)
        if name in ['server', 'crowd', 'malformed', 'bodies', 'streams', 'client', 'take', 'traffic']
            # Run the same program again with encrypted connections.
            test('https_' + name, program, env: ['MUSTER_TEST_TLS=1'], suite: ['unit', 'threads'], timeout: 60)
        endif
    endforeach
    byte_dial = executable('test_byte_dial', 'test_byte_dial.c', link_with: http_fixture, dependencies: test_dep,
        link_args: '-Wl,--wrap=getaddrinfo')
    test('byte_dial', byte_dial, suite: ['unit', 'threads'], timeout: 60)
    test('byte_dial_tls', byte_dial, env: ['MUSTER_TEST_TLS=1'], suite: ['unit', 'threads'], timeout: 60)
endif
