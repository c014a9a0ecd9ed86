def run(p):
    p.image("probe-entrypoint", 'ENV OF_IMAGE=1\nUSER app\nWORKDIR /tmp\nSTOPSIGNAL SIGINT\nENTRYPOINT ["look", "entry"]\nCMD ["usual"]')
    p.avoid_engine("(cpuset|device-cgroup-rule)", r"(cpuset|device_cgroup_rules): .*", "")
    p.up()
    p.wait_ready()
