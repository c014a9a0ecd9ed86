IS_RECORDED = False


def run(p):
    p.avoid_engine("(cgroup|log-driver)", r"(cgroup|logging|blkio_config): .*", "")
    p.up()
    p.wait_ready()
