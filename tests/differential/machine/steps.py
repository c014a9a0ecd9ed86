IS_RECORDED = False


def run(p):
    p.avoid_engine("(cgroup|log-driver)", r"(cgroup|logging|blkio_config|oom_kill_disable): .*", "")
    p.up()
    p.wait_ready()
