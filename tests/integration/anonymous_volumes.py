"""An anonymous volume keeps its data, and follows the image while it has none. Run under with-dockerd."""
import cluster
from both_kit import Both
from both_table import layers
from compose_data import Shop, service
from projects import has, project
from registry import entry


def add_images(c):
    """`VOLUME data` has no slash."""
    for word in "one", "two":
        files = [entry("modules"), entry("modules/lib"), entry(f"modules/lib/{word}", b""), entry("data"), entry(f"data/{word}", b"")]
        c.add_image(word, [*layers(), files], Volumes={"data": {}})


def files_of(r, name="web"):
    return sorted(r.run(f"compose exec {name} find /modules /data -type f", 0).split())


def only_an_unchanged_volume_is_refilled():
    for containerizer in "docker", "native":
        with Both(containerizer) as c:
            add_images(c)
            r = Shop(c)

            def deploy(image, *expected):
                r.define(web=service("/modules", image=image))
                r.up(*expected)
            deploy("one")
            r.run("compose exec web touch /data/order", 0)
            deploy("two", "compose up -V")
            has(files_of(r), ["/data/one", "/data/order", "/modules/lib/two"], f"{containerizer} refills only the unchanged volume")
            r.run("compose down", 0)
            deploy("one")
            has(files_of(r), ["/data/one", "/data/order", "/modules/lib/one"], f"`down` changes nothing about that under {containerizer}")
            r.run("compose up -d -V", 0, "The data stays")
            has(files_of(r), ["/data/one", "/modules/lib/one"], f"-V renews the changed volume under {containerizer}")


def a_renewal_retains_the_data():
    with Both("docker") as c:
        add_images(c)
        r = Shop(c)

        def define(image):
            r.define(web=service("/modules", image=image, depends_on=["db"]), side=service(volumes_from=["web"], image="one"), db=service("/modules", image="one"))
        define("one")
        r.up()
        for name in "web", "db":
            r.run(f"compose exec {name} touch /data/order", 0)
        old = ["/data/one", "/data/order", "/modules/lib/one"]
        define("two")
        r.up()
        has(files_of(r), old, "a shared volume is not refilled")
        r.run("compose up -d -V --no-recreate", 1, "not both")
        r.run("compose up --wait -V web side", 0)
        new = files_of(r)
        has((len(new), files_of(r, "side"), files_of(r, "db")), (2, new, old), "only the named services get new volumes, which they share")
        r.run("compose up -d", 0, "Nothing to change")
        r.run("compose rollback", 0)
        has(files_of(r), old, "a rollback mounts the old volumes")
        r.run("compose up --wait -V", 0)
        has((len(files_of(r)), len(files_of(r, "db"))), (2, 2), "each renewal starts afresh")
        r.run("compose down -v", 0)
        has(project(c), None, "`down -v` deletes the old volumes too")


if __name__ == "__main__":
    cluster.main(only_an_unchanged_volume_is_refilled, *cluster.if_long(a_renewal_retains_the_data))
