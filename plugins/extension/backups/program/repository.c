/* See repository.h. */
#include "program/repository.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/tree.h"
#include "parts.h"
#include "program/child.h"
#include "program/locks.h"
#include "program/scratch.h"

enum { FIRST_SILENCE_MS = 60000 };

#define ALIAS "target"
#define DAMAGED "the repository is damaged: see 'restic check --read-data'"
#define NO_LOGIN "the target refuses the login: 'muster backup target add' replaces it"
#define FULL "the target or this host's disk is full"
#define MAYBE_FULL "the target cannot write, and may be full"
#define AWAY "the target cannot be reached"

/* restic 0.14 ends with 1 after nearly every failure. The first matching row counts. */
static const struct {
    const char *words, *reason;
} causes[] = {
    {"wrong password", "the password is wrong"},
    {"no space left", FULL},
    {"quota exceeded", FULL},
    {"SSH_FX_FAILURE", MAYBE_FULL},
    {"Host key verification failed",
     "the target's host has another key: if that is right, repeat 'muster backup target "
     "add'"},
    {"Permission denied (", NO_LOGIN},
    {"Access Key Id", NO_LOGIN},
    {"signature we calculated", NO_LOGIN},
    {"between the request time", "this host's clock differs too much from the target's"},
    {"authorization header is malformed",
     "the bucket may be in another region: add AWS_DEFAULT_REGION to the credentials"},
    /* restic's issue 4085. `init` runs only after the login has read its folder. */
    {"BucketExists: Access Denied",
     "restic before 0.15 needs the permission s3:ListBucket for the whole bucket: grant "
     "it, or give all hosts a later restic"},
    {"PutObject: Access Denied", "the credentials lack the permission s3:PutObject"},
    {"RemoveObject: Access Denied",
     "the credentials lack the permission s3:DeleteObject"},
    /* The answer to HEAD has no body that could tell the two apart. */
    {"Access Denied",
     "the target refuses the login, or it lacks s3:GetObject or s3:ListBucket: 'muster "
     "backup target add' replaces it"},
    {"object's storage class", "the provider has archived the data: fetch it back there"},
    {"x509:", "this host does not trust the target's certificate"},
    {"\"ssh\": executable file not found",
     "ssh is not installed: apt-get install openssh-client"},
    {"bucket does not exist", "the bucket is missing: create it first"},
    {"connect to host", AWAY},
    {"resolve hostname", AWAY},
    {"dial tcp", AWAY},
    {"verification failed", DAMAGED},
    {"invalid data returned", DAMAGED},
    {"not found in", DAMAGED},
    {"nonce is invalid", DAMAGED},
    {"already locked",
     "the repository is locked, and a stale lock expires after 30 minutes"},
    {"permission denied", "a file's owner or mode forbids the access"},
    {"Load(<data/", "the repository cannot be read, and may be damaged"},
};

static int memory_file(const char *before, const char *text)
{
    int fd = memfd_create("muster", MFD_CLOEXEC);
    if (fd >= 0 && (fchmod(fd, 0600) < 0 ||
                    (text[0] != '\0' && dprintf(fd, "%s%s\n", before, text) < 0))) {
        plug_close(fd);
        return -1;
    }
    return fd;
}

int repository_open(struct repository *r,
                    const json_t *order,
                    bool is_first_contact,
                    struct mu_error *err)
{
    const json_t *spec = plug_get(order, ORDER.repository);
    const char *url = plug_get_text(spec, REPOSITORY.url);
    *r = (struct repository){
        .spec = spec,
        .dir = plug_get_text(order, ORDER.dir),
        .password_fd = memory_file("", plug_get_text(spec, REPOSITORY.password)),
        .key_fd = memory_file("", plug_get_text(spec, REPOSITORY.login)),
        .hosts_fd = memory_file(ALIAS " ", plug_get_text(spec, REPOSITORY.hostKey)),
        .log_fd = memory_file("", ""),
        .output.max = 64u << 20,
        .errors.max = 1u << 20};
    if (r->password_fd < 0 || r->key_fd < 0 || r->hosts_fd < 0 || r->log_fd < 0) {
        return mu_fail(err, -EIO, "no file can be made in memory: %s",
                       mu_strerror(-errno));
    }
    int rc =
        bk_address_parse(url, plug_get_text(spec, REPOSITORY.login), &r->address, err);
    /* restic would create the directory, and the backup would die with this host. */
    mu_auto_free char *mark =
        mu_xasprintf("%s/%s", url, is_first_contact ? "" : "cluster/config");
    if (rc == 0 && r->address.kind == BK_DIRECTORY && access(mark, F_OK) < 0) {
        return mu_fail(err, MU_E_UNAVAILABLE,
                       "the target's directory must be mounted on this host: '%s': %s",
                       mark, mu_strerror(-errno));
    }
    /* A person waits, and restic 0.18 repeats a refused request for 15 minutes. */
    if (is_first_contact && plug_get_number(order, ORDER.silenceMs) > FIRST_SILENCE_MS) {
        r->silence_ms = FIRST_SILENCE_MS;
    }
    (void)snprintf(r->origin, sizeof(r->origin), "muster-%013lld",
                   (long long)plug_get_number(spec, REPOSITORY.origin));
    /* ssh closes the descriptors that it inherits, so it opens those of this process.
     * Servers close a connection that is idle while restic reads unchanged data. The two
     * values against that are from restic's manual. */
    (void)snprintf(
        r->ssh, sizeof(r->ssh),
        "--option=sftp.command=ssh -F /dev/null -oBatchMode=yes -oIdentitiesOnly=yes "
        "-oServerAliveInterval=60 -oServerAliveCountMax=240 "
        "-oIdentityAgent=none -oLogLevel=ERROR -oUpdateHostKeys=no -oHostKeyAlias=" ALIAS
        " -oGlobalKnownHostsFile=/dev/null -oUserKnownHostsFile=/proc/%d/fd/%d "
        "-oStrictHostKeyChecking=%s -i /proc/%d/fd/%d -E /proc/%d/fd/%d -l %s -p %s -s "
        "%s sftp",
        getpid(), r->hosts_fd, is_first_contact ? "accept-new" : "yes", getpid(),
        r->key_fd, getpid(), r->log_fd, r->address.user, r->address.port,
        r->address.host);
    return rc;
}

void repository_close(struct repository *r)
{
    plug_close(r->password_fd);
    plug_close(r->key_fd);
    plug_close(r->hosts_fd);
    plug_close(r->log_fd);
    mu_buf_release(&r->output);
    mu_buf_release(&r->errors);
}

json_t *repository_host_key(const struct repository *r)
{
    char text[4096] = "";
    if (pread(r->hosts_fd, text, sizeof(text) - 1, sizeof(ALIAS)) > 0) {
        text[strcspn(text, "\n")] = '\0';
    }
    return bk_string(text);
}

/* No line counts as progress, because restic also prints them while it waits. */
static bool on_line(void *arg, const char *line, bool is_stderr)
{
    struct repository *r = arg;
    json_auto_t *json = json_loads(line, 0, NULL);
    const json_t *share = plug_get(json, RESTIC_LINE.percent_done);
    if (is_stderr && plug_get_text(json, RESTIC_LINE.item)[0] != '\0') {
        /* Later versions than 0.14 have a message instead of the number. */
        const json_t *error = plug_get(json, RESTIC_LINE.error);
        int code = (int)-plug_get_number(error, RESTIC_ERROR.Err);
        (void)mu_buf_printf(&r->errors, "%s: %s\n", plug_get_text(json, RESTIC_LINE.item),
                            code < 0 ? mu_strerror(code)
                                     : plug_get_text(error, RESTIC_ERROR.message));
    } else if (is_stderr) {
        const char *message =
            plug_get_text(json, RESTIC_LINE.message); /* since restic 0.18 */
        (void)mu_buf_printf(&r->errors, "%s\n", message[0] != '\0' ? message : line);
    } else if (share != NULL) {
        child_note(NULL, "has saved %.0f%%", 100 * json_number_value(share));
    } else if (plug_get(json, RESTIC_LINE.snapshot_id) != NULL) {
        (void)snprintf(r->snapshot, sizeof(r->snapshot), "%.8s",
                       plug_get_text(json, RESTIC_LINE.snapshot_id));
    }
    return false;
}

static const char **list_of(const json_t *array)
{
    const char **list = mu_xcalloc(json_array_size(array) + 1, sizeof(*list));
    for (size_t i = 0; i < json_array_size(array); i++) {
        list[i] = json_string_value(json_array_get(array, i));
    }
    return list;
}

static json_t *environment_of(const struct repository *r)
{
    json_t *env = json_array();
    /* The daemon's own settings for restic could name another password or login. */
    for (char **e = environ; *e != NULL; e++) {
        if (strncmp(*e, "RESTIC_", 7) == 0 || strncmp(*e, "AWS_", 4) == 0) {
            (void)json_array_append_new(env, json_stringn(*e, strcspn(*e, "=")));
        }
    }
    for (size_t i = 0; i < BK_S3_VARIABLES; i++) {
        if (r->address.variables[i][0] != '\0') {
            (void)json_array_append_new(env, json_string(r->address.variables[i]));
        }
    }
    (void)json_array_append_new(env, json_string("RESTIC_PROGRESS_FPS=0.5"));
    (void)json_array_append_new(env, json_sprintf("TMPDIR=%s", r->dir));
    return env;
}

/* Nobody knows the size of a cache beforehand, so it gives way when the disk gets full.
 */
static int guard_room(void *arg, struct mu_error *err)
{
    struct repository *r = arg;
    int rc = scratch_check_room(r->dir, 0, err);
    r->is_short_of_room = r->is_short_of_room || rc < 0;
    return rc;
}

static int run_once(struct repository *r,
                    const char *const *words,
                    const json_t *more,
                    struct mu_error *err)
{
    bool is_backup = strcmp(words[0], "backup") == 0;
    /* In S3, a second slash would be a part of the objects' names. */
    const char *url = plug_get_text(r->spec, REPOSITORY.url),
               *slash = url[0] != '\0' && url[strlen(url) - 1] == '/' ? "" : "/";
    json_auto_t *args = json_pack(
        "[s, s+, o, o, s*]", "restic", r->cache != NULL ? "--cache-dir=" : "--no-cache",
        r->cache != NULL ? r->cache : "",
        json_sprintf("--repo=%s%s%s", url, slash,
                     plug_get_text(r->spec, REPOSITORY.name)),
        json_sprintf("--password-file=/proc/%d/fd/%d", getpid(), r->password_fd),
        r->address.kind == BK_SFTP ? r->ssh : NULL);
    for (size_t i = 0; words[i] != NULL; i++) {
        (void)json_array_append_new(args, json_string_nocheck(words[i]));
    }
    for (size_t i = 0; i < json_array_size(more); i++) {
        (void)json_array_append(args, json_array_get(more, i));
    }
    json_auto_t *env = environment_of(r);
    mu_auto_free const char **argv = list_of(args), **envp = list_of(env);
    struct child c = {.argv = argv,
                      .env = envp,
                      .dir = r->dir[0] != '\0' ? r->dir : NULL,
                      .output = is_backup ? NULL : &r->output,
                      .on_line = on_line,
                      .guard = r->cache != NULL ? guard_room : NULL,
                      .silence_ms = r->silence_ms,
                      .arg = r};
    mu_buf_clear(&r->output);
    mu_buf_clear(&r->errors);
    r->snapshot[0] = '\0';
    int status = child_run(&c, err);
    char log[2048];
    for (ssize_t len; (len = read(r->log_fd, log, sizeof(log))) > 0;) {
        (void)mu_buf_append(&r->errors, log, (size_t)len);
    }
    return status;
}

/* A server may quote the login in its refusal. */
static void hide_login(struct repository *r)
{
    for (size_t i = 0; r->errors.len > 0 && i < BK_S3_VARIABLES; i++) {
        const char *sign = strchr(r->address.variables[i], '=');
        for (char *at = r->errors.data;
             sign != NULL && (at = strstr(at, sign + 1)) != NULL; at++) {
            memset(at, '*', strlen(sign + 1));
        }
    }
}

static int explain(struct repository *r, int status, struct mu_error *err)
{
    const char *all = mu_buf_str(&r->errors), *at = NULL, *reason = NULL;
    for (size_t i = 0; at == NULL && i < MU_COUNT_OF(causes); i++) {
        at = strcasestr(all, causes[i].words);
        reason = causes[i].reason;
    }
    if (at == NULL && status < 0) {
        return status == -ETIMEDOUT ? mu_wrap(err, status, "the target is unresponsive")
                                    : status;
    }
    if (at == NULL && strstr(all, "unable to open config file") != NULL &&
        (strstr(all, "does not exist") != NULL || strstr(all, "no such file") != NULL)) {
        return mu_fail(err, MU_E_NOT_FOUND, "the target has no repository '%s'",
                       plug_get_text(r->spec, REPOSITORY.name));
    }
    if (at == NULL) {
        at = all;
        reason = status == 3 ? "some files cannot be read" : "restic has failed";
    }
    hide_login(r);
    /* Quote the end of that line, because restic puts the cause last. */
    const char *end = at + strcspn(at, "\r\n");
    size_t room = sizeof(err->text) - strlen(reason) - 8;
    for (at = end; at > all && at[-1] != '\n' && (size_t)(end - at) < room;) {
        at--;
    }
    bool may_be_full = strcmp(reason, FULL) == 0 || strcmp(reason, MAYBE_FULL) == 0;
    return mu_fail(err, may_be_full ? -EDQUOT : -EIO, "%s (%.*s)", reason,
                   (int)(end - at), at);
}

/* Is the only lock an exclusive one whose holder is gone? Such a lock blocks backups. It
 * also keeps other locks from appearing, so `unlock --remove-all` removes no live one.
 * That holds only until another host may drop it as stale. */
static bool has_only_dead_lock(struct repository *r)
{
    enum { ID_LEN = 64 };
    struct mu_error ignored; /* the plain `unlock` follows */
    if (run_once(r, WORDS("list", "locks", "--no-lock"), NULL, &ignored) != 0 ||
        r->output.len != ID_LEN + 1) {
        return false;
    }
    mu_auto_free char *id = mu_xstrndup(r->output.data, ID_LEN);
    if (run_once(r, WORDS("cat", "lock", id, "--no-lock"), NULL, &ignored) != 0) {
        return false;
    }
    json_auto_t *lock = json_loads(mu_buf_str(&r->output), 0, NULL);
    return plug_get_flag(lock, RESTIC_LOCK.exclusive) && locks_is_recent(lock) &&
           locks_holder_is_gone(lock);
}

int repository_run(struct repository *r,
                   const char *const *words,
                   const json_t *more,
                   struct mu_error *err)
{
    int status = run_once(r, words, more, err);
    /* `unlock` removes the locks of this host's dead processes, and those that nobody has
     * renewed for 30 minutes. Pruning beside a live writer would destroy its data. */
    if (status > 0 && r->snapshot[0] == '\0' &&
        strstr(mu_buf_str(&r->errors), "already locked") != NULL) {
        status = run_once(
            r, WORDS("unlock", has_only_dead_lock(r) ? "--remove-all" : NULL), NULL, err);
        status = status != 0 ? status : run_once(r, words, more, err);
    }
    return status == 0 ? 0 : explain(r, status, err);
}

int repository_run_cached(struct repository *r,
                          const char *const *words,
                          const json_t *more,
                          struct mu_error *err)
{
    r->is_short_of_room = false;
    if (guard_room(r, err) < 0) {
        return -ENOSPC;
    }
    /* If this process is killed, the cache goes with the directory of the work. */
    mu_auto_free char *cache = mu_xasprintf("%s/cache", r->dir);
    int rc = plug_tree_remove(AT_FDCWD, cache, NULL, NULL);
    if (rc < 0) {
        return mu_fail(err, -EIO, "remove '%s': %s", cache, mu_strerror(rc));
    }
    r->cache = cache;
    rc = repository_run(r, words, more, err);
    r->cache = NULL;
    /* restic may have met the full disk before the guard did. */
    if (rc < 0 && (r->is_short_of_room || guard_room(r, NULL) < 0)) {
        rc = -ENOSPC;
    }
    (void)plug_tree_remove(AT_FDCWD, cache, NULL, NULL); /* or it goes with the work */
    return rc;
}
