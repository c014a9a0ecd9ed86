"""As ../verbs, for the verbs that need a project of their own."""
import json
import re

from cluster import check

SMALL = "-p verbs-small -f small.yaml"


def see(p, key, line, pattern=None):
    """Report the exit status, and the parts of the output that match the pattern."""
    status = p.compose(*line.split())
    p.say(key, " ".join([str(status), *sorted(re.findall(pattern, p.said) if pattern else [])]))


def variables(p):
    config = "-f variables.yaml config"
    p.write("variables.env", "PASSWORD=hidden\n")
    p.say("variables", f"{p.compose(*config.split(), '--variables')} {sorted(' '.join(line.split()) for line in p.said.splitlines())}")
    p.say("variables.json", f"{p.compose(*config.split(), '--variables', '--format=json')} {json.dumps(json.loads(p.said), sort_keys=True)}")
    see(p, "variables.yaml", f"{config} --variables --format=yaml", r"defaultvalue: (latest|web)")
    p.write(".env", "NEEDED=hidden\nBARE=hidden\n")
    see(p, "no-interpolate", f"{config} --no-interpolate", r"\$[${]?\w+|hidden|variables.env")
    if p.c:  # Docker Compose cannot read its own output here
        p.write("printed.yaml", p.said)
        p.write(".env", "NEEDED=1\nBARE=2\nWORDS='a b'\nROUTER=api\nLOCKED=false\nDATA=./other\n")
        both = []
        for name in "variables.yaml", "printed.yaml":
            check(p.compose("-f", name, "config", "--format=json", "-o", "whole.json") == 0, f"{name} is read", p.said)
            both.append(json.loads((p.dir / "whole.json").read_text()))
        check(both[0] == both[1], "the printed file means the same", both)
    (p.dir / ".env").unlink()


def orphans(p):
    p.started.add("verbs-small")
    see(p, "small.up", f"{SMALL} up -d")
    p.write("small.yaml", re.sub(r"  spare:.*\n", "", (p.dir / "small.yaml").read_text()))
    see(p, "run --remove-orphans", f"{SMALL} run --rm --remove-orphans other false")
    see(p, "run --remove-orphans", "-p verbs-small ps --services", r"\w+")


def run(p):
    variables(p)
    orphans(p)
