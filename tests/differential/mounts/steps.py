import os


def run(p):
    p.image("mounts-filled", "RUN mkdir /etc/conf.d && echo image >/etc/conf.d/default")
    for name in "conf/site", "conf/ignored", "conf/sub/a", "nest/inner/hidden", "nest/file", "nest/null", "site/index", "site/sub/b", "text":
        p.write(name, name)
    for name in "key", "conf/password", "site/key":
        p.write(name, name, 0o600, (999, 998))
    p.write("conf/program", b"\0\1", 0o755, (7, 7))
    for name, size in ("large", 600000), ("half", 300000), ("other", 300000):
        p.write(name, "x" * size)
    for name in "conf/empty/too", "site/empty/too", "frame/logs/old":
        (p.dir / name).mkdir(parents=True)
    for folder, _, _ in os.walk(p.dir):
        os.chmod(folder, 0o755)
    for name in "conf/sub", "site", "frame/logs":
        os.chown(p.dir / name, 5, 6)
        os.chmod(p.dir / name, 0o750)
    (p.dir / "conf/link").symlink_to("sub/a")
    (p.dir / "conf/dangling").symlink_to("/no/such/file")
    p.write(".env", "WORD=word")
    p.write(".gitignore", "ignored")
    p.command("git", "init", "-q")
    p.up()
    p.wait_ready()
    p.wait("twins", 2)
