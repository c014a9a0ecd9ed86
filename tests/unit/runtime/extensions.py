#!/usr/bin/env python3
"""Which extensions a master loads, in which order they live, and how they find each other. Their source is plugins/extension.c.

Usage: extensions.py MUSTER DIRECTORY_OF_THE_EXTENSIONS
"""
import contextlib
import os
import pathlib
import re
import signal
import sys
import tempfile

from process import MASTER, Muster

MUSTER, BUILT = sys.argv[1], pathlib.Path(sys.argv[2]).resolve()


@contextlib.contextmanager
def master(names, *flags, **variables):
    with tempfile.TemporaryDirectory() as tmp:
        for name in names:
            file = pathlib.Path(tmp, f"extension_{name}.so")
            if (BUILT / file.name).exists():
                file.symlink_to(BUILT / file.name)
            else:
                file.write_text("no program")
        with Muster(MUSTER, *MASTER, f"--plugin_dir={tmp}", *flags, env=dict(os.environ, **variables)) as m:
            yield m


def lives(names, *flags, **variables):
    """Start and stop a master. Return the events of the extensions, and the start of the api plugin."""
    with master(names, *flags, **variables) as m:
        m.wait_until_ready()
        assert m.end(signal.SIGTERM)[0] == 0 and "still open" not in m.seen, m.seen
        return [" ".join(words).strip() for words in re.findall(r"of=(\w+) when=(\w+) found=(\w+)|(skeleton ready)", m.seen)]


def refusal(names, *flags):
    with master(names, *flags) as m:
        assert m.end()[0] == 1 and "when=start" not in m.seen, m.seen
        return m.seen


def extensions_of_the_role_start_before_the_apis_and_find_each_other():
    seen = lives(["gives", "asks", "of_agents"], "--gives=hi")
    assert seen == ["asks create nothing", "gives create nothing", "asks attach hi", "gives attach hi", "asks start hi", "gives start hi",
                    "skeleton ready", "gives stop hi", "asks stop hi"], seen


def an_extension_of_another_role_takes_no_memory():
    with master(["gives", "of_agents"]) as m:
        m.wait_until_ready()
        mapped = pathlib.Path(f"/proc/{m.process.pid}/maps").read_text()
        assert "extension_gives.so" in mapped and "extension_of_agents.so" not in mapped, mapped


def a_master_without_apps_lacks_the_role_of_the_scheduler():
    assert "of_apps start nothing" in lives(["of_apps"])
    assert lives(["of_apps"], "--frameworks=") == ["skeleton ready"]


def a_flag_or_a_variable_switches_an_extension_off():
    assert "asks start nothing" in lives(["asks", "gives"], "--no-gives")
    assert lives(["asks"], MUSTER_ASKS="false") == ["skeleton ready"]
    assert "asks start nothing" in lives(["asks"], "--asks", MUSTER_ASKS="false")


def the_flags_of_an_extension_that_is_off_are_refused():
    for names, flag in (["asks"], "--no-asks"), (["asks"], "--extensions="), (["last"], "--quiet=false"):
        own = f"--{names[0]}_{names[0]}"
        assert f"unknown flag '{own}'; the extension {names[0]} is not loaded" in refusal(names, flag, f"{own}=x")
    with master(["asks", "last"], "--extensions=asks", MUSTER_LAST_LAST="x", MUSTER_ASKS_ASKS="x") as m:
        m.wait_until_ready()
        assert re.findall(r"(\w+) has no effect: the extension", m.seen) == ["MUSTER_LAST_LAST"], m.seen
    assert "--gives is given twice" in refusal(["gives"], "--no-gives", "--gives=x")


def the_list_and_the_switches_choose_together():
    for flags, wanted, left_out in (
        (["--extensions="], "", ""),
        (["--extensions=gives,asks"], "asks gives", ""),
        (["--extensions=asks", "--no-gives"], "asks", ""),
        (["--extensions=", "--asks", "--gives=hi"], "asks gives", ""),
        (["--extensions=default,asks"], "asks gives last middle", ""),
        (["--extensions=default", "--no-gives"], "asks", "last middle"),
        (["--extensions=asks,of_agents"], "asks", "of_agents"),
        (["--extensions=", "--of_agents"], "", "of_agents"),
    ):
        names = "asks gives last middle of_agents".split()
        with master(names, *flags) as m:
            m.wait_until_ready()
            mapped = pathlib.Path(f"/proc/{m.process.pid}/maps").read_text()
            assert re.findall(r"of=(\w+) when=start", m.seen) == wanted.split() == [n for n in names if f"extension_{n}.so" in mapped], (flags, m.seen)
            assert [n for n in names if f"extension_{n} is not loaded" in m.seen] == left_out.split(), (flags, m.seen)


def a_wish_that_cannot_be_met_is_refused():
    for names, flags, *texts in (
        (["asks"], "--extensions=ask", "--extensions: there is no extension 'ask'. Installed: ", " asks"),
        (["asks"], "--extensions=asks --no-asks", "--no-asks: --extensions names this plugin"),
        (["middle"], "--middle", "--middle: extension_middle needs the interface 'greeting', which no installed plugin offers"),
        (["middle", "gives"], "--extensions=middle", "--extensions: extension_middle needs the interface 'greeting'; extension_gives offers it"),
        (["last", "middle"], "--last", "'relay'; extension_middle offers it", "extension_middle is not loaded: it needs the interface 'greeting'"),
    ):
        said = refusal(names, *flags.split())
        assert all(text in said for text in texts), said


def the_help_of_a_switch_says_the_purpose():
    for flags, default in ([], "true"), (["--extensions="], "false"):
        with master(["asks"], "--help", *flags) as m:
            said = " ".join(m.end()[1].split())
            assert f"--[no-]asks Load this extension: for a test. (default: {default})" in said, said


def only_one_plugin_may_offer_a_name():
    assert "extension_gives and extension_rival both offer the interface 'greeting'" in refusal(["gives", "rival"])
    assert "asks start other" in lives(["asks", "gives", "rival"], "--no-gives", "--rival_rival=other")


def a_broken_extension_stops_the_start_unless_it_is_off():
    for name, reason in {"text": "not a shared object", "roleless": "it names no roles", "bad_name": "its interface 'A b' needs"}.items():
        said = refusal([name])
        assert reason in said and f"--no-{name} starts without this extension" in said, said
        assert lives([name], f"--no-{name}") == lives([name], "--extensions=") == ["skeleton ready"]


if __name__ == "__main__":
    for case in (extensions_of_the_role_start_before_the_apis_and_find_each_other, a_master_without_apps_lacks_the_role_of_the_scheduler,
                 a_flag_or_a_variable_switches_an_extension_off, the_flags_of_an_extension_that_is_off_are_refused, only_one_plugin_may_offer_a_name,
                 a_broken_extension_stops_the_start_unless_it_is_off, an_extension_of_another_role_takes_no_memory,
                 the_list_and_the_switches_choose_together, a_wish_that_cannot_be_met_is_refused, the_help_of_a_switch_says_the_purpose):
        case()
        print("ok", case.__name__)
