"""Random combinations of keys. Each service gets them in three layers: from a service that it extends, from itself, and from a second file."""
import json
import random

VALUES = {
    "command": ["look a 'b c'", ["look", "$$X", "${UNSET-d}"], ["look", ""]],
    "entrypoint": [["look", "e"], "look 'f g'"],
    "environment": [{"A": "1", "B": "x y"}, ["A=2", "C="], ["B=a=b", "HOST=h"], {"PATH": "/bin", "HOME": "/x"}],
    "labels": [{"a": "1"}, ["a=2", "b"], {"c.d": "`e`"}],
    "user": ["app", "7", "7:8", "app:audio", "root"],
    "group_add": [["audio"], ["9", "10"], ["staff"]],
    "working_dir": ["/tmp", "/etc", "/"],
    "domainname": ["a.test", "b.test"],
    "extra_hosts": [{"a": "192.0.2.8"}, ["b:192.0.2.9"], ["a=192.0.2.10"]],
    "init": [True, False], "tty": [True, False], "read_only": [True, False], "stdin_open": [True, False],
    "cap_add": [["SYS_NICE"], ["IPC_LOCK", "CHOWN"]],
    "cap_drop": [["ALL"], ["NET_RAW"], ["MKNOD", "KILL"]],
    "tmpfs": ["/one", ["/two:size=1m"], ["/three:ro", "/four"]],
    "shm_size": ["5m", 3145728, "1gb"],
    "sysctls": [{"net.core.somaxconn": 555}, ["net.core.somaxconn=666", "kernel.msgmax=7000"], ["net.ipv4.ip_unprivileged_port_start=90"]],
    "ulimits": [{"nofile": 999}, {"nofile": {"soft": 500, "hard": 600}}, {"core": 512}],
    "devices": [["/dev/null:/dev/probe1"], ["/dev/zero:/dev/probe1:r"], ["/dev/zero:/dev/probe2"]],
    "mem_limit": ["70m", "0.5g"], "mem_reservation": ["40m", "64m"], "cpus": [0.5, "0.9"], "cpu_shares": [200, 2000],
    "pids_limit": [50, 500], "oom_score_adj": [111, 999], "stop_signal": ["SIGINT", "SIGUSR1"],
    "restart": ["no", "always", "on-failure", "unless-stopped"],
}


def run(p):
    layers = {"base.yaml": {}, "compose.yaml": {}, "second.yaml": {}}
    for seed in p.seeds:
        name, dice = f"s{seed}", random.Random(seed)
        for services in layers.values():
            services[name] = {}
        for key, values in VALUES.items():
            # Compose refuses some lists that have an element twice, so the layers get different values.
            for layer, value in zip(dice.sample(list(layers), 3), dice.sample(values, len(values))):
                if dice.random() < 0.35:
                    layers[layer][name][key] = value
        p.write(f"{name}.env", f"PROBE={name}\n")
        layers["compose.yaml"][name].update(image="probe", volumes=["${OUT}:/out"], env_file=f"{name}.env", extends={"file": "base.yaml", "service": name})
    for file, services in layers.items():
        p.write(file, json.dumps({"services": services}))
    p.up("-f", "second.yaml")
    p.wait_ready(*layers["compose.yaml"])
