/* One order: lego runs in a fresh private folder in memory, with the account's key. */
#include "steps.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "dns.h"
#include "kit/files.h"
#include "kit/program_call.h"
#include "kit/texts.h"
#include "kit/tree.h"
#include "lego_log.h"
#include "lego_version.h"

#define FOLDER "/dev/shm/muster-certificate-"

enum { FILE_MAX = 1024 * 1024, LIST_MAX = 256, PUBLISH_SECONDS = 120 };

struct crt_words {
    char *v[LIST_MAX + 1];
    size_t count;
};

struct crt_job {
    const json_t *input;
    const char *folder;
    struct crt_lego lego;
    struct crt_words env;
    uint64_t limit_ms;
    struct crt_log log;
};

static bool is_lego_5(const struct crt_job *j)
{
    return j->lego.version >= CRT_LEGO(5, 0);
}

/* ---- the folder ---- */

/* Remove the folders of runs that are over. A run locks its folder before it fills it. */
static void sweep(void)
{
    glob_t found = {0};
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): an order has one thread */
    (void)glob(FOLDER "*/accounts", 0, NULL, &found); /* or the list is empty */
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char *path = found.gl_pathv[i];
        struct stat st;
        *strrchr(path, '/') = '\0';
        int fd = open(path, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        if (fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == geteuid() &&
            flock(fd, LOCK_EX | LOCK_NB) == 0) {
            int parent = openat(fd, "..", O_DIRECTORY | O_CLOEXEC);
            (void)plug_tree_remove(parent, strrchr(path, '/') + 1, NULL, NULL);
            plug_close(parent);
        }
        plug_close(fd);
    }
    globfree(&found);
}

static int write_text(const char *path, const char *text)
{
    return plug_replace_file(AT_FDCWD, "new", path, 0600, text, strlen(text));
}

/* Write accounts/SERVER/EMAIL/FILE, or with a `text` of NULL remove it. */
static int put_account_file(const json_t *input, const char *file, const char *text)
{
    const char *server = strchrnul(plug_get_text(input, INPUT.directory), '/');
    server += strspn(server, "/");
    mu_auto_free char *path =
        mu_xasprintf("accounts/%.*s/%s/%s", (int)strcspn(server, "/"), server,
                     plug_get_text(input, INPUT.email), file);
    if (strstr(path, "../") != NULL) { /* the settings may come from a backup */
        return -EINVAL;
    }
    for (char *at = path; *at != '\0'; at++) {
        if (*at == ':') {
            *at = '_';
        } else if (*at == '/') {
            *at = '\0';
            (void)mkdir(path, 0700); /* or the write fails */
            *at = '/';
        }
    }
    if (text == NULL) {
        return unlink(path) < 0 ? -errno : 0;
    }
    return write_text(path, text);
}

static int fill_folder(const struct crt_job *j)
{
    const char *email = plug_get_text(j->input, INPUT.email);
    const char *key = plug_get_text(j->input, INPUT.account);
    mu_auto_free char *file =
        mu_xasprintf("%s%s.key", is_lego_5(j) ? "" : "keys/", email);
    int rc = put_account_file(j->input, file, key);
    if (rc == 0 && is_lego_5(j)) {
        /* Without this file, lego 5 replaces the key. With it, lego looks the account up
         * by the key. The address has no character that JSON would escape. */
        mu_auto_free char *account =
            mu_xasprintf("{\"id\":\"%s\",\"email\":\"%s\"}", email, email);
        rc = put_account_file(j->input, "account.json", account);
        rc = rc < 0 ? rc : write_text("key", key);
        rc = rc < 0 ? rc : write_text("yes", "Y\n");
    }
    return rc < 0 ? rc : write_text("trust", plug_get_text(j->input, INPUT.trust));
}

static char *read_text(const char *path)
{
    char *text = plug_alloc(FILE_MAX);
    (void)plug_read_file(AT_FDCWD, path, text, FILE_MAX); /* or the text is empty */
    return text;
}

/* ---- arguments and variables ---- */

/* Add NAME=VALUE, unless the value is missing. */
static void add_pair(struct crt_words *w, const char *name, const char *value)
{
    if (value != NULL && value[0] != '\0' && w->count < LIST_MAX) {
        w->v[w->count++] = mu_xasprintf("%s=%s", name, value);
    }
}

static void release_words(struct crt_words *w)
{
    for (size_t i = 0; i <= w->count; i++) {
        free(w->v[i]);
    }
}

/* lego 4.9 refuses a HMAC with padding, and all versions take one without. */
static void add_binding(const struct crt_job *j,
                        struct crt_words *w,
                        const char *id_name,
                        const char *hmac_name)
{
    const char *eab = plug_get_text(j->input, INPUT.eab), *colon = strchr(eab, ':');
    if (colon != NULL) {
        mu_auto_free char *id = mu_xstrndup(eab, (size_t)(colon - eab));
        mu_auto_free char *hmac = mu_xstrndup(colon + 1, strcspn(colon + 1, "="));
        add_pair(w, id_name, id);
        add_pair(w, hmac_name, hmac);
    }
}

/* This also extends the time limit, so that lego lives to remove its TXT record. */
static void add_zone_variables(struct crt_job *j)
{
    /* A wildcard's CNAME is no delegation, and a TXT record at the challenge's own name
     * ends it. But lego's resolver may remember the CNAME until its TTL is over. */
    int64_t ttl = crt_wildcard_alias_ttl(plug_get_text(j->input, INPUT.resolver),
                                         plug_get_text(j->input, INPUT.name));
    mu_auto_free char *variable = NULL;
    int64_t seconds = crt_propagation_seconds(j->input, ttl + PUBLISH_SECONDS, &variable);
    mu_auto_free char *text = mu_xasprintf("%lld", (long long)seconds);
    j->limit_ms += (uint64_t)seconds * 1000;
    if (variable != NULL) {
        add_pair(&j->env, variable, text);
    }
    const char *name;
    const json_t *value;
    json_object_foreach (plug_get(j->input, INPUT.variables), name, value) {
        if (!plug_same_text(name, variable)) {
            add_pair(&j->env, name, json_string_value(value));
        }
    }
    add_pair(&j->env, "LEGO_DISABLE_CNAME_SUPPORT", ttl >= 0 ? "true" : NULL);
}

static bool is_cloudflare(const struct crt_job *j)
{
    return strcmp(plug_get_text(j->input, INPUT.provider), "cloudflare") == 0;
}

/* The first of two equal names counts. */
static void fill_environment(struct crt_job *j)
{
    static const char *const inherited[] = {"PATH", "HTTPS_PROXY", "https_proxy",
                                            "NO_PROXY", "no_proxy"};
    struct crt_words *env = &j->env;
    if (plug_get(j->input, INPUT.provider) != NULL) {
        add_zone_variables(j);
    }
    for (size_t i = 0; i < MU_COUNT_OF(inherited); i++) {
        add_pair(env, inherited[i], crt_variable(inherited[i]));
    }
    /* lego must not find the credentials of the master's user or machine. */
    add_pair(env, "HOME", j->folder);
    add_pair(env, "AWS_EC2_METADATA_DISABLED", "true");
    add_pair(env, "LEGO_CA_CERTIFICATES",
             plug_get(j->input, INPUT.trust) != NULL ? "trust" : NULL);
    mu_auto_free char *own = realpath("/proc/self/exe", NULL);
    add_pair(env, "EXEC_PATH",
             is_cloudflare(j) ? own : plug_get_text(j->input, INPUT.dns_program));
    /* Since 4.21, lego sleeps through a Retry-After, and says so only in this log. */
    add_pair(env, "LEGO_DEBUG_ACME_HTTP_CLIENT", "true");
    if (is_lego_5(j)) {
        add_pair(env, "LEGO_LOG_LEVEL", "debug");
        add_pair(env, "LEGO_LOG_FORMAT", "text");
    }
    add_binding(j, env, "LEGO_EAB_KID", "LEGO_EAB_HMAC");
}

static void add_word(struct crt_words *w, const char *word)
{
    w->v[w->count++] = mu_xstrdup(word);
}

static void add_account_flags(const struct crt_job *j, struct crt_words *args)
{
    add_pair(args, "--path", j->folder);
    add_pair(args, "--server", plug_get_text(j->input, INPUT.directory));
    add_pair(args, "--email", plug_get_text(j->input, INPUT.email));
    add_pair(args, "--eab",
             strchr(plug_get_text(j->input, INPUT.eab), ':') != NULL ? "true" : NULL);
    if (j->lego.version < CRT_LEGO(4, 14)) { /* it does not read the variables */
        add_binding(j, args, "--kid", "--hmac");
    }
}

static void add_order_flags(const struct crt_job *j, struct crt_words *args)
{
    const char *provider = plug_get_text(j->input, INPUT.provider);
    add_pair(args, "--accept-tos", "true");
    add_pair(args, "--domains", plug_get_text(j->input, INPUT.name));
    add_pair(args, "--cert.timeout", "180");
    add_pair(args, "--dns", is_cloudflare(j) ? "exec" : provider);
    add_pair(args, "--dns.resolvers", plug_get_text(j->input, INPUT.resolver));
    if (provider[0] == '\0') { /* nobody reads the file: the gateways know the answer */
        add_pair(args, "--http", "true");
        add_pair(args, "--http.webroot", j->folder);
    }
}

/* ---- the process ---- */

/* A long sleep of lego would close its lane. crt_order() has blocked the signal. */
static int watch_lego(void *arg)
{
    const struct crt_job *j = arg;
    sigset_t pending;
    if (sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1) {
        return -EINTR;
    }
    return j->log.wait_ms > 0 ? -EAGAIN : 0;
}

/* One pipe keeps the order of the lines. */
static int join_outputs(void *arg)
{
    (void)arg;
    return dup2(STDOUT_FILENO, STDERR_FILENO) < 0 ? -errno : 0;
}

static void on_line(void *arg, const char *text, bool is_stderr)
{
    (void)is_stderr;
    crt_log_add(&((struct crt_job *)arg)->log, text);
}

/* This releases `args`. The result is that of program_call(). */
static int call_lego(struct crt_job *j, struct crt_words *args, int input_fd)
{
    struct program_call call = {.argv = (const char *const *)args->v,
                                .env = j->env.v,
                                .input_fd = input_fd,
                                .limit_ms = j->limit_ms,
                                .has_own_group = true,
                                .line = on_line,
                                .prepare = join_outputs,
                                .watch = watch_lego,
                                .arg = j};
    j->log.is_in_progress = false;
    int rc = program_call(&call);
    if (rc < 0 && call.pid == 0) {
        (void)mu_buf_printf(&j->log.errors, "start lego: %s", mu_strerror(rc));
    }
    release_words(args);
    return rc;
}

/* lego 4 takes its flags before the command, and lego 5 behind it. */
static int run_order(struct crt_job *j)
{
    struct crt_words args = {0};
    add_word(&args, j->lego.path);
    if (is_lego_5(j)) {
        add_word(&args, "run");
    }
    add_account_flags(j, &args);
    add_order_flags(j, &args);
    if (!is_lego_5(j)) {
        add_word(&args, "run");
    }
    return call_lego(j, &args, 0);
}

static int
run_on_account(struct crt_job *j, const char *verb, const char *flag, int input_fd)
{
    struct crt_words args = {0};
    add_word(&args, j->lego.path);
    add_word(&args, "accounts");
    add_word(&args, verb);
    add_word(&args, flag);
    add_account_flags(j, &args);
    return call_lego(j, &args, input_fd);
}

/* lego 5 registers only a key that it has made itself, but the gateways answer for the
 * cluster's key. So the new account changes to that key (RFC 8555, section 7.3.5). */
static int register_and_order(struct crt_job *j)
{
    mu_buf_clear(&j->log.errors);
    int rc = put_account_file(j->input, "account.json", NULL);
    rc = rc != 0 ? rc : run_on_account(j, "register", "--accept-tos=true", 0);
    if (rc != 0) {
        return rc;
    }
    int yes = open("yes", O_RDONLY | O_CLOEXEC);
    rc = run_on_account(j, "keyrollover", "--private-key=key", yes);
    plug_close(yes);
    /* The change fails if an order in another lane was quicker. Then the account exists.
     */
    rc = rc < 0 ? rc : fill_folder(j);
    return rc < 0 ? rc : run_order(j);
}

static json_t *obtain(struct crt_job *j)
{
    fill_environment(j);
    int end = run_order(j);
    if (end > 0 && is_lego_5(j) && crt_log_lacks_account(&j->log)) {
        end = register_and_order(j);
    }
    const char *name = plug_get_text(j->input, INPUT.name);
    bool is_wild = name[0] == '*';
    mu_auto_free char *path =
        mu_xasprintf("certificates/%s%s.crt", is_wild ? "_" : "", name + is_wild);
    mu_auto_free char *chain = read_text(path);
    memcpy(strrchr(path, '.'), ".key", sizeof(".key"));
    mu_auto_free char *key = read_text(path);
    return key[0] != '\0' ? json_pack("{s:s+}", ANSWER.pem.key, chain, key)
                          : crt_log_explain(&j->log, j->input, end);
}

json_t *crt_order(const json_t *input)
{
    char folder[] = FOLDER "XXXXXX";
    struct crt_job j = {.input = input,
                        .folder = folder,
                        .limit_ms = (uint64_t)CRT_ORDER_SECONDS * 1000,
                        .log = {.directory = plug_get_text(input, INPUT.directory),
                                .errors = {.max = CRT_LOG_MAX}}};
    json_t *answer = crt_lego_find(input, &j.lego);
    if (answer != NULL) {
        free(j.lego.path);
        return answer;
    }
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    (void)sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
    int fd = mkdtemp(folder) != NULL ? open(folder, O_DIRECTORY | O_CLOEXEC) : -1;
    int rc =
        fd < 0 || flock(fd, LOCK_EX) < 0 || fchdir(fd) < 0 ? -errno : fill_folder(&j);
    answer = rc < 0
                 ? CRT_FAILURE("the leader cannot write to /dev/shm: %s", mu_strerror(rc))
                 : obtain(&j);
    plug_close(fd);
    sweep();
    release_words(&j.env);
    mu_buf_release(&j.log.errors);
    free(j.lego.path);
    return answer;
}
