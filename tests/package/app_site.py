"""The cluster of a drill with a project from apps/: its git repository on the laptop, its image tags, and the containers that the hosts really run."""
import collections
import contextlib
import json
import pathlib
import re
import shutil
import time

from machines import ROOT, Machine, wait
import app_images
from app_users import Authors, Clerks, content_of
from customers import SITE, Order
from drill_site import Scene, Site
from first_year import enter

Container = collections.namedtuple("Container", "app host pid facts")
IN_CHECKOUT = "cd shop; "


class AppScene(Scene):
    def __init__(self, site, step):
        super().__init__(site, step)
        self.before = site.instances()
        self.may_restart = set()
        self.restored, self.emptied = set(), set()  # the kinds of orders whose storage a command has replaced
        self.is_restore_done = False


class AppSite(Site):
    """A subclass describes one application."""

    def __init__(self, world, clocks):
        super().__init__(world, clocks)
        self.customers = self.USERS(world.ca.root)
        self.facts = {"version": "1", "setting": "1", "greeting": "hello", **{f"image of {service}": "1" for service in self.IMAGES}}
        self.greetings = {"hello"}  # the values that the stored variable may have
        self.latest = None  # the build to which the tags point
        self.stored = set()  # the orders that were read back after the last step
        self.releases = {}  # for the number of a release, its facts
        self.is_in_sync = True  # whether the last act on the project was an `up` that worked

    def deploy(self):
        self.move_tags("1")
        self.laptop.copy(shutil.which("git"), "/usr/bin/git")
        shutil.copytree(ROOT / "tests/package/apps" / self.FOLDER, self.laptop.path("shop"))
        self.laptop.write("shop/.gitignore", ".env\n")
        self.laptop.write("shop/.env", "DB_PASSWORD=correct-horse-7f3a\n")
        self.laptop.run(f"""ln -s git /usr/bin/git-upload-pack; git config --global user.name ops; git config --global user.email ops@example.org
            cd shop; git init; git remote add origin ~/shop; touch settings.env {self.VERSION_FILE}; git add .""")
        self.commit()
        self.laptop.write(f"shop/{self.UPLOADS}/-1.txt", content_of(-1))  # from the time before Muster, and not in git
        self.add_file(-1)
        self.laptop.copy(self.hosts[0].path("/etc/muster/secure/ca.pem"), "ca.pem")
        enter(self.laptop, f"muster token create ci --role=deployer --apps=/shop --hosts={SITE} >token")
        enter(self.laptop, f"{IN_CHECKOUT}muster compose up -d")

        def is_installed():
            self.customers.install()
            return self.customers.read_rows() is not None
        wait(is_installed, "the application works", 300, every=2)

    def add_file(self, number):
        self.customers.orders.append(Order(number, time.time(), time.time(), None, 200, None, ""))

    def commit(self, **changes):
        """Afterwards the checkout has what runs, with these changes. So it also reverts the commit of a failed release."""
        wanted = self.facts | changes
        for path, text in (self.VERSION_FILE, wanted["version"]), ("settings.env", f"SETTING={wanted['setting']}\n"):
            if self.laptop.path(f"shop/{path}").read_text() != text:
                self.laptop.write(f"shop/{path}", text)
        self.laptop.run(f"{IN_CHECKOUT}git commit --all --allow-empty --message=change")

    def move_tags(self, build):
        self.latest = build
        for name in self.IMAGES.values():
            app_images.publish(name, build)

    def begin_step(self, step):
        self.move_tags(str(next(self.numbers)))
        self.commit()
        return AppScene(self, step)

    def read_container(self, process, host, docker_id):
        if docker_id:
            config = json.loads((Machine(host).disk / "docker/containers" / docker_id / "config.v2.json").read_text())["Config"]
            service, lines = config["Labels"].get("com.docker.compose.service"), config["Env"] or ()
        else:  # PostgreSQL overwrites its environment, but the sandbox's path has the task's id
            task = re.search(rf"/executors/shop_({'|'.join(self.SERVICES)})\.", (process / "mountinfo").read_text())
            service, lines = task and task[1], (process / "environ").read_text(errors="replace").split("\0")
        environment = dict(line.split("=", 1) for line in lines if "=" in line)
        facts = {name.lower(): environment[name] for name in ("SETTING", "GREETING") if name in environment}
        if service in self.IMAGES:
            facts[f"image of {service}"] = (process / "root/build").read_text()
        if service in self.WITH_CODE:
            facts["version"] = (process / "root" / self.VERSION_INSIDE).read_text()
        return Container(service, host, int(process.name), facts)

    def instances(self):
        found = []
        for process in sorted(pathlib.Path("/proc").glob("[0-9]*")):
            with contextlib.suppress(OSError):  # the process has exited
                scope = re.search(r"/(host\d)/.*/(?:docker-(\w+)\.scope|muster\.slice/native/)", (process / "cgroup").read_text())
                if scope and re.search(r"^NSpid:.*\s1$", (process / "status").read_text(), re.M):
                    found.append(self.read_container(process, *scope.groups()))
        return [one for one in found if one.app]  # the agent has short-lived containers of its own

    def observe(self):
        """For each thing that people decide, the values that the containers have."""
        seen, running = collections.defaultdict(set), self.instances()
        for container in running:
            for fact, value in container.facts.items():
                seen[fact].add(value)
            if container.app in self.DATA:
                seen[f"host of {container.app}"].add(container.host)
        seen["workers"] = {sum(container.app == "worker" for container in running)}
        return seen


class WordPressSite(AppSite):
    FOLDER, USERS = "wordpress", Authors
    SERVICES, WITH_CODE, WITH_NAMED_VOLUME = {"web", "db"}, {"web"}, ()
    IMAGES = {"web": "wordpress", "db": "mariadb"}
    DATA = {"web": {"upload"}, "db": {"post"}}
    VERSION_FILE, VERSION_INSIDE = "wp-content/mu-plugins/version", "var/www/wp-content/mu-plugins/version"
    UPLOADS, UPLOADS_INSIDE = "wp-content/uploads", "/var/www/wp-content/uploads"
    ARE_UPLOADS_BESIDE_CODE = True


class DjangoSite(AppSite):
    FOLDER, USERS = "django", Clerks
    SERVICES, WITH_CODE, WITH_NAMED_VOLUME = {"web", "worker", "db", "broker"}, {"web", "worker"}, ("broker",)
    IMAGES = {"db": "postgresql", "broker": "rabbitmq"}
    DATA = {"web": {"upload"}, "db": {"post", "job"}, "broker": {"job"}}
    VERSION_FILE, VERSION_INSIDE = "app/version", "app/version"
    UPLOADS, UPLOADS_INSIDE = "media", "/media"
    ARE_UPLOADS_BESIDE_CODE = False

    def deploy(self):
        app_images.publish("django", "1")
        super().deploy()
