/* One order: lego runs in a fresh private folder in memory, with the account's key. */
#include "steps.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "kit/files.h"
#include "kit/program_call.h"
#include "kit/tree.h"

#define FOLDER "/dev/shm/muster-certificate-"

enum { ORDER_MS = 600 * 1000, FILE_MAX = 1024 * 1024, QUOTE_MAX = 600, LIST_MAX = 256 };

static char *find_lego(const json_t *input)
{
    const char *name = plug_get_text(input, INPUT.lego), *path = crt_variable("PATH");
    mu_auto_free char *all = mu_xstrdup(name[0] == '/' ? ""
                                        : path != NULL ? path
                                                       : "/usr/bin");
    for (char *rest = all; rest != NULL;) {
        mu_auto_free char *file = mu_xasprintf("%s/%s", strsep(&rest, ":"), name);
        if (file[0] == '/' && access(file, X_OK) == 0) {
            return mu_steal(&file);
        }
    }
    return NULL;
}

json_t *crt_lego_lack(const json_t *input)
{
    mu_auto_free char *lego = find_lego(input);
    return lego != NULL ? NULL
                        : CRT_FAILURE("the leader lacks the program '%s': install the "
                                      "package lego on all masters",
                                      plug_get_text(input, INPUT.lego));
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

static int fill_folder(const json_t *input)
{
    const char *server = strchrnul(plug_get_text(input, INPUT.directory), '/');
    const char *email = plug_get_text(input, INPUT.email),
               *key = plug_get_text(input, INPUT.account);
    const char *trust = plug_get_text(input, INPUT.trust);
    server += strspn(server, "/");
    mu_auto_free char *path = mu_xasprintf(
        "accounts/%.*s/%s/keys/%s.key", (int)strcspn(server, "/"), server, email, email);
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
    int rc = plug_replace_file(AT_FDCWD, "new", path, 0600, key, strlen(key));
    return rc < 0
               ? rc
               : plug_replace_file(AT_FDCWD, "new", "trust", 0600, trust, strlen(trust));
}

static char *read_text(const char *path)
{
    char *text = plug_alloc(FILE_MAX);
    (void)plug_read_file(AT_FDCWD, path, text, FILE_MAX); /* or the text is empty */
    return text;
}

/* ---- the process ---- */

struct crt_words {
    char *v[LIST_MAX + 1];
    size_t count;
};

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

/* crt_order() has blocked the signal. */
static int watch_for_sigterm(void *arg)
{
    sigset_t pending;
    (void)arg;
    return sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1 ? -EINTR : 0;
}

/* Return -EINTR after SIGTERM, and -ETIMEDOUT after the time limit. Otherwise the files
 * tell the outcome. */
static int run_lego(const json_t *input, const char *folder)
{
    static const char *const inherited[] = {"PATH", "HTTPS_PROXY", "https_proxy",
                                            "NO_PROXY", "no_proxy"};
    struct crt_words args = {{find_lego(input)}, 1}, env = {0};
    const char *provider = plug_get_text(input, INPUT.provider),
               *eab = plug_get_text(input, INPUT.eab), *name;
    json_t *value, *variables = plug_get(input, INPUT.variables);
    json_object_foreach (variables, name,
                         value) { /* the first of two equal names counts */
        add_pair(&env, name, json_string_value(value));
    }
    for (size_t i = 0; i < MU_COUNT_OF(inherited); i++) {
        add_pair(&env, inherited[i], crt_variable(inherited[i]));
    }
    /* lego must not find the credentials of the master's user or machine. */
    add_pair(&env, "HOME", folder);
    add_pair(&env, "AWS_EC2_METADATA_DISABLED", "true");
    add_pair(&env, "LEGO_CA_CERTIFICATES",
             plug_get(input, INPUT.trust) != NULL ? "trust" : NULL);
    bool is_cloudflare = strcmp(provider, "cloudflare") == 0;
    mu_auto_free char *own = realpath("/proc/self/exe", NULL);
    add_pair(&env, "EXEC_PATH",
             is_cloudflare ? own : plug_get_text(input, INPUT.dns_program));
    add_pair(&env, "EXEC_PROPAGATION_TIMEOUT",
             plug_get_text(variables, VARIABLES.CLOUDFLARE_PROPAGATION_TIMEOUT));
    add_pair(&args, "--accept-tos", "true");
    add_pair(&args, "--path", folder);
    add_pair(&args, "--server", plug_get_text(input, INPUT.directory));
    add_pair(&args, "--email", plug_get_text(input, INPUT.email));
    add_pair(&args, "--domains", plug_get_text(input, INPUT.name));
    add_pair(&args, "--cert.timeout", "180");
    add_pair(&args, "--dns", is_cloudflare ? "exec" : provider);
    add_pair(&args, "--dns.resolvers", plug_get_text(input, INPUT.resolver));
    if (provider[0] == '\0') { /* nobody reads the file: the gateways know the answer */
        add_pair(&args, "--http", "true");
        add_pair(&args, "--http.webroot", folder);
    }
    if (strchr(eab, ':') != NULL) {
        mu_auto_free char *id = mu_xstrndup(eab, strcspn(eab, ":"));
        add_pair(&args, "--eab", "true");
        add_pair(&args, "--kid", id);
        add_pair(&args, "--hmac", strchr(eab, ':') + 1);
    }
    args.v[args.count] = mu_xstrdup("run");
    int log = open("log", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    struct program_call call = {.argv = (const char *const *)args.v,
                                .env = env.v,
                                .output_fd = log,
                                .errors_fd = log,
                                .limit_ms = ORDER_MS,
                                .has_own_group = true,
                                .watch = watch_for_sigterm};
    int rc = args.v[0] != NULL && log >= 0 ? program_call(&call) : 0;
    if (rc < 0 && call.pid == 0) {
        (void)dprintf(log, "start lego: %s\n", mu_strerror(rc));
    }
    plug_close(log);
    release_words(&args);
    release_words(&env);
    return rc;
}

/* ---- the outcome ---- */

/* lego's errors, without its progress, its advice, and the values of the variables. */
static json_t *quote_of(const json_t *input, char *log)
{
    enum { STAMP = sizeof("2026/01/01 00:00:00") };
    MU_AUTO_BUF(quote, FILE_MAX);
    const char *name;
    const json_t *value;
    json_object_foreach (plug_get(input, INPUT.variables), name, value) {
        size_t len = json_string_length(value);
        for (char *at = log;
             len > 4 && (at = strstr(at, json_string_value(value))) != NULL; at += len) {
            memset(at, '*', len);
        }
    }
    for (bool is_error = true; log != NULL;) {
        const char *line = strsep(&log, "\n");
        if (strlen(line) > STAMP && line[4] == '/') {
            line += STAMP;
            is_error = strncmp(line, "[INFO]", 6) != 0 && strncmp(line, "[WARN]", 6) != 0;
        }
        if (is_error && line[0] != '\0') {
            (void)mu_buf_printf(&quote, "%s%s", quote.len > 0 ? " " : "",
                                line + strspn(line, "\t"));
        }
    }
    return quote.len > 0
               ? plug_stringn(quote.data, quote.len < QUOTE_MAX ? quote.len : QUOTE_MAX)
               : NULL;
}

static json_t *explain_failure(const json_t *input, int end)
{
    /* The first match counts. The types of errors are those of RFC 8555, section 6.7. */
    static const char *const causes[][2] = {
        {"error:rateLimited", "the CA refuses: one of its rate limits is reached"},
        {"error:rejectedIdentifier", "the CA refuses this name"},
        {"error:caa", "the CA refuses: a CAA record of the name forbids it"},
        {"error:connection", "the CA cannot connect to the name's address"},
        {"error:dns", "the CA does not find the name's records in the DNS"},
        {"External Account Binding", "the CA needs --eab-file"},
        {"complete registration", "the CA refuses the account"},
        {"error:unauthorized", "the CA has got a wrong answer to its challenge"},
        {"acme:error:", "the CA refuses the order"},
        {"get directory", "the leader cannot reach the CA, or does not trust it"},
        {"unrecognized DNS provider", "this lego lacks the DNS provider"},
        {"credentials information", "the zone lacks a variable of its DNS provider"},
        {"error presenting token", "the DNS provider has not taken the record"},
        {"time limit exceeded", "the DNS record or the certificate has not come in time"},
        {"", "lego has failed"},
    };
    mu_auto_free char *log = read_text("log");
    /* lego writes this line before it asks for the certificate. */
    const char *last_step = strstr(log, "requesting certificates");
    bool may_be_issued = last_step != NULL || strlen(log) == FILE_MAX - 1;
    json_t *quote = quote_of(input, log);
    const char *words = quote != NULL ? json_string_value(quote) : "";
    size_t i = 0;
    while (strstr(words, causes[i][0]) == NULL) {
        i++;
    }
    may_be_issued = may_be_issued && strstr(words, "error:rateLimited") == NULL &&
                    strstr(words, "error:caa") == NULL &&
                    strstr(words, "error:badCSR") == NULL;
    return json_pack("{s:s,s:o*,s:b}", ANSWER.failure.key,
                     end == -EINTR       ? "the order was interrupted"
                     : end == -ETIMEDOUT ? "the order has not ended within 10 minutes"
                                         : causes[i][1],
                     ANSWER.quote.key, quote, ANSWER.may_be_issued.key, may_be_issued);
}

static json_t *read_outcome(const json_t *input, int end)
{
    const char *name = plug_get_text(input, INPUT.name);
    bool is_wild = name[0] == '*';
    mu_auto_free char *path =
        mu_xasprintf("certificates/%s%s.crt", is_wild ? "_" : "", name + is_wild);
    mu_auto_free char *chain = read_text(path);
    memcpy(strrchr(path, '.'), ".key", sizeof(".key"));
    mu_auto_free char *key = read_text(path);
    return key[0] != '\0' ? json_pack("{s:s+}", ANSWER.pem.key, chain, key)
                          : explain_failure(input, end);
}

json_t *crt_order(const json_t *input)
{
    json_t *answer = crt_lego_lack(input);
    if (answer != NULL) {
        return answer;
    }
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    (void)sigaction(SIGCHLD, &(struct sigaction){.sa_flags = SA_NOCLDSTOP}, NULL);
    char folder[] = FOLDER "XXXXXX";
    int fd = mkdtemp(folder) != NULL ? open(folder, O_DIRECTORY | O_CLOEXEC) : -1;
    int rc =
        fd < 0 || flock(fd, LOCK_EX) < 0 || fchdir(fd) < 0 ? -errno : fill_folder(input);
    answer = rc < 0
                 ? CRT_FAILURE("the leader cannot write to /dev/shm: %s", mu_strerror(rc))
                 : read_outcome(input, run_lego(input, folder));
    plug_close(fd);
    sweep();
    return answer;
}
