"""Users of WordPress and of the Django application. They write through the gateways, and read back what they have written. An order's number decides its kind."""
import urllib.parse
import xml.parsers.expat
import xmlrpc.client

from drill_site import Crowd


def content_of(number):
    return f"This is the upload {number}.\n" * 50


def exchange(connection, method, path, body=None, content_type="text/plain"):
    connection.request(method, path, body, {"Content-Type": content_type})
    response = connection.getresponse()
    return response.status, response.getheader("X-Version"), response.read().decode(errors="replace")


class Users(Crowd):
    IS_QUIET = True
    KINDS, UPLOADS = (), ""

    def pause(self):
        """Real servers need much CPU time, so few users come. They try again quickly after an error."""
        return 0.5 if len(self.open) < 2 and self.orders[-1].status != 200 else 2.5

    def kind_of(self, number):
        """Negative numbers are files that were not sent over HTTP. With a cycle of five, each gateway gets each kind."""
        return "upload" if number < 0 else self.KINDS[number % 5 % len(self.KINDS)]

    def call(self, *request, turn=0):
        return self.visit(lambda connection: exchange(connection, *request), turn)

    def read_uploads(self, numbers):
        """Those that the site serves with their content, or None if it fails."""
        def read_all(connection):
            found = set()
            for number in numbers:
                status, _, text = exchange(connection, "GET", f"{self.UPLOADS}/{number}.txt")
                if status not in (200, 404):
                    return status, None, text
                if text == content_of(number):
                    found.add(number)
            return 200, None, found
        _, status, _, found = self.visit(read_all, 0)
        return found if status == 200 else None


class Authors(Users):
    KINDS, UPLOADS = ("post", "upload"), "/wp-content/uploads"
    USER, PASSWORD = "admin", "only-for-tests"

    def install(self):
        form = {"weblog_title": "Shop", "user_name": self.USER, "admin_password": self.PASSWORD, "admin_password2": self.PASSWORD,
                "admin_email": "ops@example.org", "blog_public": 0}
        self.call("POST", "/wp-admin/install.php?step=2", urllib.parse.urlencode(form), "application/x-www-form-urlencoded")

    def call_method(self, name, argument, turn=0):
        gateway, status, version, text = self.call("POST", "/xmlrpc.php", xmlrpc.client.dumps((1, self.USER, self.PASSWORD, argument), name), "text/xml", turn=turn)
        try:
            return gateway, status, version, xmlrpc.client.loads(text)[0][0]
        except (xmlrpc.client.Error, xml.parsers.expat.ExpatError):
            # XML-RPC reports its errors with 200, so the author looks at the home page.
            if status == 200:
                status = self.call("GET", "/", turn=turn)[1]
            return gateway, "fault" if status == 200 else status, version, " ".join(text.split())[-300:]

    def send(self, number):
        if self.kind_of(number) == "post":
            return self.call_method("wp.newPost", {"post_title": str(number), "post_status": "publish"}, number)
        gateway, status, version, text = self.call_method("wp.uploadFile", {"name": f"{number}.txt", "type": "text/plain", "bits": content_of(number).encode()}, number)
        # On a full disk, WordPress reports success for an empty file.
        return gateway, "fault" if status == 200 and not self.read_uploads([number]) else status, version, text

    def read_rows(self):
        _, status, _, posts = self.call_method("mt.getRecentPostTitles", 100_000)
        return {int(post["title"]) for post in posts if post["title"].isdigit()} if status == 200 else None


class Clerks(Users):
    KINDS, UPLOADS = ("post", "job", "upload"), "/media"

    def install(self):
        """The web service migrates the database when it starts."""

    def send(self, number):
        return self.call("POST", f"/{self.kind_of(number)}/{number}", content_of(number), turn=number)

    def read_rows(self):
        """The posts and the finished jobs. The worker is asked to run the waiting jobs, which a later call then finds."""
        self.call("POST", "/batch")
        _, status, _, text = self.call("GET", "/")
        return set(map(int, text.split())) if status == 200 else None
