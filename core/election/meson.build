# The machine, which the simulator links without the driver.
election_sources = files(
    'machine/permits.c',
)
runtime_sources += files(
    'driver/candidate.c',
    'driver/leader_detector.c',
    'driver/leader_watch.c',
    'driver/member.c',
    'driver/permit_client.c',
    'driver/permit_server.c',
    'driver/roster.c',
)
