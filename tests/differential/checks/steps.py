def run(p):
    p.say("gate.first", p.up(file="gate.yaml", name="gate", may_fail=True))
    p.up()
    p.say("names the unhealthy service", not p.c or "/checks/wrong-check is unhealthy" in p.said)
    p.wait_ready()
    # An `up` that fails does not wait until the gateway has opened the port.
    p.say("visitor", p.visit("curl", "-s", "--retry", "20", "--retry-delay", "1", "--retry-connrefused", "--noproxy", "*", "192.0.2.1:8101"))
    p.say("_imported", "complete")
    p.wait("_passed", 3)
    p.up(file="gate.yaml", name="gate")
    p.wait_ready("app")
