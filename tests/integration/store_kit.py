"""For tests of the store of plugins: the note of the skeleton of extensions, and the stored history."""
import http.client
import pathlib

import cluster
from cluster import request, wait

SKELETON = f"--plugin_dir={pathlib.Path(cluster.MUSTER).parent}/tests/unit/store"


def note(port, text=None):
    """Read or set the note. Return the status, and the text of the answer."""
    try:
        status, _, body = request(port, "GET" if text is None else "PUT", "/skeleton/note", text)
    except (OSError, http.client.HTTPException):
        return 0, ""
    return status, body


def loaded_note(port):
    return wait(lambda: (answer := note(port))[0] == 200 and answer, "the store is loaded")[1]


def backup(port):
    """The bytes of a backup, as soon as the leader gives one."""
    def saved():
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
        try:
            connection.request("GET", "/muster/backup")
            answer = connection.getresponse()
            return answer.status == 200 and answer.read()
        finally:
            connection.close()
    return wait(saved, "a backup is saved")


def wait_stored(work_dir, text):
    wait(lambda: text.encode() in (work_dir / "replicated_log/plugins.log").read_bytes(), f"the store of plugins has '{text}'")
