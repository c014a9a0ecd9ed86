"""The settings of pgBackRest's encrypted repository in S3, and the calls to it.

The repository has one archive (a "stanza") for each database that has ever used it."""
import json
import os
import re
import subprocess
import sys
from typing import Any

from instance import PGDATA, RUN, USER, password

URL = os.environ.get("POSTGRES_ARCHIVE_URL", "")


def whole_number(name: str, default: int) -> int:
    text = os.environ.get(name, str(default))
    if not re.fullmatch(r"[1-9][0-9]{0,5}", text):
        sys.exit(f"{name} must be a whole number from 1 to 999999, not '{text}'.")
    return int(text)


def one_line(name: str, value: str, least: int = 1) -> str:
    if len(value) < least or not value.isprintable() or value != value.strip():
        sys.exit(f"{name} must be one line of {least} or more characters, without spaces at its ends.")
    return value


def configure() -> None:
    url = re.fullmatch(r"https://(?P<host>[\w.-]+)(:(?P<port>\d{1,5}))?/(?P<bucket>[\w.-]+)(?P<path>(/\w[\w.-]*)*)/?", URL, re.ASCII)
    if not url:
        sys.exit("POSTGRES_ARCHIVE_URL must have the form https://HOST[:PORT]/BUCKET[/DIRECTORY].")
    settings = {
        "repo1-type": "s3", "repo1-s3-uri-style": "path", "repo1-s3-endpoint": url["host"], "repo1-storage-port": url["port"] or 443,
        "repo1-s3-bucket": url["bucket"], "repo1-path": url["path"] or "/",
        "repo1-s3-region": one_line("POSTGRES_ARCHIVE_REGION", os.environ.get("POSTGRES_ARCHIVE_REGION", "")),
        "repo1-s3-key": one_line("POSTGRES_ARCHIVE_KEY_ID", os.environ.get("POSTGRES_ARCHIVE_KEY_ID", "")),
        "repo1-s3-key-secret": one_line("POSTGRES_ARCHIVE_SECRET_KEY", password("postgres-bucket")),
        "repo1-cipher-type": "aes-256-cbc", "repo1-cipher-pass": one_line("POSTGRES_ARCHIVE_PASSWORD", password("postgres-archive"), 16),
        "repo1-retention-full-type": "time", "repo1-retention-full": whole_number("POSTGRES_ARCHIVE_DAYS", 14),
        "repo1-bundle": "y", "compress-type": "zst", "start-fast": "y", "process-max": 2, "io-timeout": 15,
        # The WAL files are small, so a new connection for each would be too slow.
        "archive-async": "y", "spool-path": RUN / "spool", "lock-path": RUN / "locks",
        "log-level-file": "off", "log-level-console": "off", "log-level-stderr": "warn", "log-timestamp": "n"}
    if authority := os.environ.get("POSTGRES_ARCHIVE_CA"):
        (RUN / "ca.pem").write_text(authority.replace("\\n", "\n"))
        settings["repo1-storage-ca-file"] = RUN / "ca.pem"
    with open(os.environ["PGBACKREST_CONFIG"], "w") as file:
        file.writelines(["[global]\n", *(f"{key}={value}\n" for key, value in settings.items())])
        # One slow response must not abort a long transfer. Other commands fail early, because a switchover or a user waits for them.
        file.writelines(f"[global:{command}]\nio-timeout=180\n" for command in ("backup", "restore", "archive-get"))
    # In the file, these would need the archive's name, which a new database does not have yet.
    os.environ.update(PGBACKREST_PG1_PATH=str(PGDATA), PGBACKREST_PG1_USER=USER, PGBACKREST_PG1_SOCKET_PATH=str(RUN))


def summary(error: str) -> str:
    """One line for a health check. pgBackRest prints whole HTTP requests, with the cause at the end."""
    cause = re.search(r"<Code>(\w+)</Code>", error)
    return " ".join(re.findall(r"[!-~]+", re.split(r"\*\*\*|HINT:", error)[0]))[:300] + (f" {cause[1]}" if cause else "")


def pgbackrest(command: str, *words: str) -> str:
    done = subprocess.run(["pgbackrest", command, *words], capture_output=True, text=True, errors="replace", check=False)
    if done.returncode:
        sys.exit(f"pgbackrest {command} has failed: {summary(done.stderr[max(0, done.stderr.find('ERROR')):])}")
    return done.stdout


def archives(*options: str) -> dict[str, Any]:
    # With a wrong password, the output quotes undecipherable bytes.
    return {archive["name"]: archive for archive in json.loads(pgbackrest("info", "--output=json", *options), strict=False)}


def read_error(archive: Any) -> str | None:
    """`pgbackrest info` exits with 0 even if it cannot read the repository."""
    status = archive["repo"][0]["status"]
    return f"cannot be read. Check the bucket and POSTGRES_ARCHIVE_PASSWORD: {summary(status['message'])}" if status["code"] == 99 else None


def archive(name: str) -> Any:
    found = archives(f"--stanza={name}")[name]
    if error := read_error(found):
        sys.exit(f"The archive {name} {error}")
    return found
