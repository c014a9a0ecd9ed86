/* See definition.h. */
#include "cli/definition.h"

#include <string.h>

#include <jansson.h>

#include <muster/buf.h>
#include <muster/error.h>
#include <muster/time.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "base/parse.h"

#define KEY_LENGTH_MAX 256
#define MEGABYTE (1024.0 * 1024.0)

/* If two names are equally similar to a misspelled name, the error suggests the earlier
 * of the two. So the frequently used names come first. "image" is short for
 * container.docker.image. */
static const char *const members[] = {
    "cmd",
    "mem",
    "cpus",
    "instances",
    "everyHost",
    "image",
    "env",
    "labels",
    "disk",
    "gpus",
    "args",
    "user",
    "container",
    "networks",
    "portDefinitions",
    "ports",
    "expose",
    "reachableFrom",
    "borrows",
    "holdsOnly",
    "fillVolumes",
    "mayFinish",
    "dockerStop",
    "mayEndAtStart",
    "maxRestarts",
    "rerun",
    "anonymousVolumes",
    "keptDefaults",
    "compose",
    "dependsOn",
    "whenUnhealthy",
    "quickFailover",
    "keepSpread",
    "neverTwice",
    "backup",
    "segments",
    "sharedNetworks",
    "directPeers",
    "directClients",
    "aliases",
    "release",
    "files",
    "requirePorts",
    "healthChecks",
    "readinessChecks",
    "check",
    "constraints",
    "dependencies",
    "fetch",
    "uris",
    "secrets",
    "resourceLimits",
    "upgradeStrategy",
    "unreachableStrategy",
    "killSelection",
    "taskKillGracePeriodSeconds",
    "backoffSeconds",
    "backoffFactor",
    "maxLaunchDelaySeconds",
    "acceptedResourceRoles",
    "role",
    "executor",
    "executorResources",
    "ipAddress",
    "residency",
    "storeUrls",
    "taskRateLimit",
    "tty",
    "version",
};

/* Checks names that the user has typed against the JSON members of an app definition.
 * Check a path such as "mem" or "container.volumes". Fail if the part before the first
 * dot or bracket is not a member of an app. Marathon ignores unknown
 * members even with strict=true, so without this check a change with a misspelled name
 * would seem to have succeeded. `current` is the app's definition, or NULL. */
static int check_member(const json_t *current, const char *path, struct mu_error *err)
{
    /* Check only the first part of the path. The master checks the members inside of it.
     */
    mu_auto_free char *name = mu_xstrndup(path, strcspn(path, ".["));
    for (size_t i = 0; i < MU_COUNT_OF(members); i++) {
        if (strcmp(members[i], name) == 0) {
            return 0;
        }
    }
    /* A newer master may have members that are not in the table. */
    if (json_object_get(current, name) != NULL) {
        return 0;
    }
    const char *nearest = nearest_name(name, members, MU_COUNT_OF(members));
    const char *key;
    json_t *value;
    json_object_foreach ((json_t *)(uintptr_t)current, key, value) {
        nearest = nearest != NULL ? nearest : nearest_name(name, &key, 1);
    }
    /* No member begins with a capital, but most variables do. */
    bool is_variable = (name[0] >= 'A' && name[0] <= 'Z') ||
                       json_object_get(json_object_get(current, "env"), path) != NULL;
    if (nearest == NULL || is_variable) {
        return mu_fail(err, MU_E_INVALID,
                       "apps have no '%.60s'; for a variable, write --env %.60s=VALUE",
                       name, path);
    }
    return mu_fail(err, MU_E_INVALID, "apps have no '%.60s'; did you mean '%s'?", name,
                   nearest);
}

/* Return the member `name` of `change`. If `change` does not have it yet, copy it from
 * `current`. */
static json_t *
begin_member(json_t *change, const json_t *current, const char *name, size_t len)
{
    mu_auto_free char *key = mu_xstrndup(name, len);
    /* An earlier argument may have added this member already. */
    json_t *member = json_object_get(change, key);
    if (!json_is_object(member)) {
        const json_t *old = json_object_get(current, key);
        member = json_is_object(old) ? json_deep_copy(old) : json_object();
        (void)json_object_set_new(change, key, member);
    }
    return member;
}

/* Parse a value as JSON. People write strings without quotation marks, so a value that is
 * not valid JSON becomes a string. */
static json_t *parse_value(const char *text)
{
    json_t *value = json_loads(text, JSON_DECODE_ANY, NULL);
    return value != NULL ? value : json_string(text);
}

/* Convert "512", "512MB" or "2GB" to megabytes, the unit of the API. As in Marathon, a
 * megabyte has 1024 * 1024 bytes. */
json_t *cli_parse_megabytes(const char *text)
{
    uint64_t bytes;
    double number;
    if (mu_parse_double(text, &number, NULL) == 0) {
        return json_real(number);
    }
    /* The output of muster shows sizes such as "1.5 GB", but mu_bytes_parse() accepts
     * only whole numbers. So parse the number separately, and give only the unit to
     * mu_bytes_parse(). */
    size_t len = strspn(text, "0123456789.");
    mu_auto_free char *amount = mu_xstrndup(text, len);
    mu_auto_free char *unit = mu_xasprintf("1%s", text + len);
    if (mu_parse_double(amount, &number, NULL) < 0 ||
        mu_bytes_parse(unit, &bytes, NULL) < 0) {
        return NULL;
    }
    return json_real(number * (double)bytes / MEGABYTE);
}

int cli_definition_set_pair(json_t *change,
                            const json_t *current,
                            const char *member,
                            const char *assignment,
                            struct mu_error *err)
{
    size_t len = strcspn(assignment, "=");
    /* `--env KEY-` removes a variable, as in `kubectl set env`. */
    bool is_removal = assignment[len] == '\0' && len > 1 && assignment[len - 1] == '-';
    if (len == 0 || (assignment[len] == '\0' && !is_removal)) {
        return mu_fail(err, MU_E_INVALID,
                       "'%.60s' must be KEY=VALUE, or KEY- to remove it", assignment);
    }
    json_t *pairs = begin_member(change, current, member, strlen(member));
    mu_auto_free char *key = mu_xstrndup(assignment, is_removal ? len - 1 : len);
    json_t *value = is_removal ? NULL : json_string(assignment + len + 1);
    if (is_removal) {
        /* The update replaces all pairs, so the master removes a key that is not among
         * them. */
        (void)json_object_del(pairs, key);
    } else if (value == NULL) {
        return mu_fail(err, MU_E_INVALID, "the value of '%.60s' is not UTF-8", key);
    } else {
        (void)json_object_set_new(pairs, key, value);
    }
    return 0;
}

/* Set `value` at `rest` below `at`. `rest` is the end of `key`, and begins with a name or
 * with "[N]". Missing objects are created, but an element of a list must exist.
 * NOLINTNEXTLINE(misc-no-recursion): the caller limits the length of the key */
static int set_below(
    json_t *at, const char *key, const char *rest, json_t *value, struct mu_error *err)
{
    bool is_element = rest[0] == '[';
    size_t len = is_element ? strspn(rest + 1, "0123456789") + 2 : strcspn(rest, ".[");
    if (is_element &&
        (len == 2 || rest[len - 1] != ']' || strcspn(rest + len, ".[") > 0)) {
        return mu_fail(
            err, MU_E_INVALID,
            "'%.60s' must name an element by its number, as in healthChecks[0].path",
            key);
    }
    /* Stop at the end of the list, so that a long number cannot overflow. */
    size_t index = 0;
    for (size_t i = 1; is_element && i < len - 1 && index < json_array_size(at); i++) {
        index = index * 10 + (size_t)(rest[i] - '0');
    }
    if (is_element && index >= json_array_size(at)) {
        return mu_fail(err, MU_E_INVALID,
                       "the app has no '%.*s'. Elements count from 0. To add one, set "
                       "the whole list as JSON",
                       (int)(rest + len - key), key);
    }
    mu_auto_free char *name = mu_xstrndup(rest, len);
    json_t *next = is_element ? json_array_get(at, index) : json_object_get(at, name);
    if (rest[len] == '.' && json_is_array(next)) {
        return mu_fail(err, MU_E_INVALID,
                       "'%.*s' is a list. Name an element, as in healthChecks[0].path",
                       (int)(rest + len - key), key);
    }
    if (rest[len] == '\0' || (rest[len] == '.' && !json_is_object(next))) {
        next = rest[len] == '\0' ? json_incref(value) : json_object();
        if ((is_element ? json_array_set_new(at, index, next)
                        : json_object_set_new(at, name, next)) < 0) {
            return mu_fail(err, MU_E_INVALID, "a key is not UTF-8");
        }
    }
    return rest[len] == '\0'
               ? 0
               : set_below(next, key, rest + len + (rest[len] == '.'), value, err);
}

/* An update replaces a whole member, so begin with a copy of the present one. */
static int set_path(json_t *change,
                    const json_t *current,
                    const char *key,
                    json_t *value,
                    struct mu_error *err)
{
    if (strlen(key) > KEY_LENGTH_MAX) {
        return mu_fail(err, MU_E_INVALID, "a key has at most %d characters",
                       KEY_LENGTH_MAX);
    }
    mu_auto_free char *name = mu_xstrndup(key, strcspn(key, ".["));
    const json_t *old = json_object_get(current, name);
    /* An earlier argument may have added this member already. */
    if (old != NULL && json_object_get(change, name) == NULL) {
        (void)json_object_set_new(change, name, json_deep_copy(old));
    }
    return set_below(change, key, key, value, err);
}

int cli_definition_set(json_t *change,
                       const json_t *current,
                       const char *assignment,
                       struct mu_error *err)
{
    size_t len = strcspn(assignment, "=");
    if (len == 0 || assignment[len] == '\0') {
        return mu_fail(err, MU_E_INVALID, "'%.60s' must be KEY=VALUE, such as cpus=0.5",
                       assignment);
    }
    const char *text = assignment + len + 1;
    /* The names of variables and labels may have dots, and their values are always
     * strings. */
    if (strncmp(assignment, "env.", 4) == 0) {
        return cli_definition_set_pair(change, current, "env", assignment + 4, err);
    }
    if (strncmp(assignment, "labels.", 7) == 0) {
        return cli_definition_set_pair(change, current, "labels", assignment + 7, err);
    }
    mu_auto_free char *key = mu_xstrndup(assignment, len);
    int status = check_member(current, key, err);
    if (status < 0) {
        return status;
    }
    if (strcmp(key, "image") == 0) {
        free(key);
        key = mu_xstrdup("container.docker.image");
    }
    bool is_size = strcmp(key, "mem") == 0 || strcmp(key, "disk") == 0;
    /* `cmd=true` is a command, and not a boolean. */
    bool is_text = strcmp(key, "cmd") == 0 || strcmp(key, "container.docker.image") == 0;
    json_t *value = is_size   ? cli_parse_megabytes(text)
                    : is_text ? json_string(text)
                              : parse_value(text);
    if (value == NULL) {
        return mu_fail(err, MU_E_INVALID, "%s: '%.60s' is not valid%s", key, text,
                       is_size ? "; write a number of megabytes, or a size such as 2GB"
                               : "");
    }
    status = set_path(change, current, key, value, err);
    json_decref(value);
    if (status < 0) {
        return status;
    }
    /* Setting an image adds a container to an app that had none. The new container needs
     * a type. */
    json_t *container = json_object_get(change, "container");
    if (json_object_get(container, "docker") != NULL &&
        json_object_get(container, "type") == NULL) {
        (void)json_object_set_new(container, "type", json_string("DOCKER"));
    }
    return 0;
}

/* ---- muster run ---- */

/* "redis:7" and "library/redis" are images. "./server" and "/bin/date" are programs. A
 * single plain word is an image, as in `docker run redis`, because nearly every
 * long-running command has arguments. */
static bool looks_like_image(const char *word, size_t word_count)
{
    if (word[0] == '/' || word[0] == '.' || word[0] == '~') {
        return false;
    }
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                  "0123456789-._/:@";
    if (word[strspn(word, allowed)] != '\0') {
        return false;
    }
    return word_count == 1 || strpbrk(word, "/:@") != NULL;
}

static bool is_plain_word(const char *word)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                "0123456789-._/:@%+=,";
    return word[0] != '\0' && word[strspn(word, plain)] == '\0';
}

/* Quote an argument for the shell, if necessary. Between single quotes the shell changes
 * nothing, but a single quote cannot appear there (POSIX, Shell Command Language, 2.2.2).
 * So each single quote of the argument is written outside the quotes, with a
 * backslash. */
static void quote(struct mu_buf *out, const char *word)
{
    if (is_plain_word(word)) {
        (void)mu_buf_puts(out, word);
        return;
    }
    (void)mu_buf_putc(out, '\'');
    for (; *word != '\0'; word++) {
        if (*word == '\'') {
            (void)mu_buf_puts(out, "'\\''");
        } else {
            (void)mu_buf_putc(out, *word);
        }
    }
    (void)mu_buf_putc(out, '\'');
}

char *cli_shell_word(const char *word)
{
    struct mu_buf out = {.max = SIZE_MAX / 2};
    quote(&out, word);
    return mu_buf_take(&out);
}

/* One word is a line for the shell, as in `sh -c`. Several words are one command and its
 * arguments, and the shell must not change them. */
static char *join_command(const char *const *words, size_t count)
{
    if (count == 1) {
        return mu_xstrdup(words[0]);
    }
    struct mu_buf out;
    mu_buf_init(&out, (size_t)4 * 1024 * 1024);
    for (size_t i = 0; i < count; i++) {
        (void)mu_buf_puts(&out, i == 0 ? "" : " ");
        quote(&out, words[i]);
    }
    return mu_buf_take(&out);
}

/* Derive an app id from an image ("ghcr.io/acme/shop:1.2" gives "shop") or from a
 * command. */
static char *make_id(const char *from, bool is_image, const char *if_empty)
{
    /* The digest of an image follows "@". The name of a program ends at the first blank
     * or operator of the shell. */
    size_t len = strcspn(from, is_image ? "@" : " ;|&\t\n");
    for (size_t i = 0; i < len; i++) {
        if (from[i] == '/') {
            from += i + 1;
            len -= i + 1;
            /* The loop adds 1, and begins again with the first character behind the
             * slash. */
            i = (size_t)-1;
        }
    }
    struct mu_buf out;
    mu_buf_init(&out, 64);
    for (size_t i = 0; i < len && from[i] != ':' && out.len < 40; i++) {
        char c = from[i] >= 'A' && from[i] <= 'Z' ? (char)(from[i] - 'A' + 'a') : from[i];
        /* Marathon refuses ids with upper-case letters, and with a hyphen at the
         * beginning or the end. */
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (is_plain) {
            (void)mu_buf_putc(&out, c);
        } else if (out.len > 0 && out.data[out.len - 1] != '-') {
            (void)mu_buf_putc(&out, '-');
        }
    }
    while (out.len > 0 && out.data[out.len - 1] == '-') {
        out.data[--out.len] = '\0';
    }
    if (out.len == 0) {
        /* Nothing is left of a command such as `[ -f x ]`. */
        (void)mu_buf_puts(&out, if_empty);
    }
    return mu_buf_take(&out);
}

struct published {
    json_int_t outer, inner; /* outer is 0 if the option has only one number */
    const char *protocol;
};

/* Parse "80", "8080:80" or "53:53/udp". */
static int parse_port(const char *text, struct published *out, struct mu_error *err)
{
    /* The protocol follows a slash, as in `docker run --publish`. */
    const char *slash = strchr(text, '/');
    const char *protocol = slash == NULL ? "tcp" : slash + 1;
    mu_auto_free char *numbers =
        mu_xstrndup(text, slash == NULL ? strlen(text) : (size_t)(slash - text));
    char *colon = strchr(numbers, ':');
    uint64_t host = 0;
    uint64_t port = 0;
    int status = 0;
    if (colon != NULL) {
        *colon = '\0';
        status = mu_parse_u64(numbers, &host, NULL);
    }
    if (status < 0 ||
        mu_parse_u64(colon == NULL ? numbers : colon + 1, &port, NULL) < 0 || port == 0 ||
        port > 65535 || host > 65535 ||
        (strcmp(protocol, "tcp") != 0 && strcmp(protocol, "udp") != 0)) {
        return mu_fail(err, MU_E_INVALID,
                       "--port: '%.60s' is not a port; write 80, 8080:80 or 53:53/udp",
                       text);
    }
    *out = (struct published){(json_int_t)host, (json_int_t)port, protocol};
    return 0;
}

static bool is_offered(const json_t *nodes, json_int_t port)
{
    /* In a cluster that is just starting, expect agents with the default ports. */
    bool is = json_array_size(nodes) == 0 && port >= 31000 && port <= 32000;
    for (size_t i = 0; !is && i < json_array_size(nodes); i++) {
        const json_t *ranges = json_object_get(json_array_get(nodes, i), "ports");
        for (size_t k = 0; !is && k < json_array_size(ranges); k++) {
            const json_t *range = json_array_get(ranges, k);
            is = json_integer_value(json_array_get(range, 0)) <= port &&
                 port <= json_integer_value(json_array_get(range, 1));
        }
    }
    return is;
}

/* Gateways carry only TCP. */
static bool is_public(const json_t *nodes, json_int_t port, const char *protocol)
{
    return nodes != NULL && port != 0 && strcmp(protocol, "tcp") == 0 &&
           !is_offered(nodes, port);
}

static void add_public(json_t *app, size_t index, json_int_t port)
{
    if (json_object_get(app, "expose") == NULL) {
        (void)json_object_set_new(app, "expose", json_array());
    }
    (void)json_array_append_new(
        json_object_get(app, "expose"),
        json_pack("{s:I, s:I}", "port", (json_int_t)index, "public", port));
}

static int add_mapping(json_t *app,
                       json_t *mappings,
                       const json_t *nodes,
                       const char *text,
                       struct mu_error *err)
{
    struct published p = {.protocol = "tcp"};
    int status = parse_port(text, &p, err);
    if (status < 0) {
        return status;
    }
    if (is_public(nodes, p.outer, p.protocol)) {
        add_public(app, json_array_size(mappings), p.outer);
        p.outer = 0;
    }
    /* With the host port 0, the scheduler takes any free port of the agent. */
    (void)json_array_append_new(mappings,
                                json_pack("{s:I, s:I, s:s}", "containerPort", p.inner,
                                          "hostPort", p.outer, "protocol", p.protocol));
    return 0;
}

/* The first -p of a command is $PORT0, the second $PORT1, and so on. */
static int add_command_port(json_t *app,
                            json_t *ports,
                            const json_t *nodes,
                            const char *text,
                            struct mu_error *err)
{
    struct published p = {.protocol = "tcp"};
    int status = parse_port(text, &p, err);
    if (status < 0) {
        return status;
    }
    if (strchr(text, ':') != NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "--port: '%.60s' is for an image; name one with --image. For a "
                       "command, write one number, and let the command listen on $PORT0.",
                       text);
    }
    if (is_public(nodes, p.inner, p.protocol)) {
        add_public(app, json_array_size(ports), p.inner);
        p.inner = 0;
    } else {
        (void)json_object_set_new(app, "requirePorts", json_true());
    }
    (void)json_array_append_new(
        ports, json_pack("{s:I, s:s}", "port", p.inner, "protocol", p.protocol));
    /* requirePorts applies to all ports of an app. */
    if (json_object_get(app, "requirePorts") != NULL &&
        json_object_get(app, "expose") != NULL) {
        return mu_fail(
            err, MU_E_INVALID,
            "--port: a command cannot have both public ports and ports of its host. Name "
            "only TCP ports that no agent offers, or only ports that agents offer.");
    }
    return 0;
}

static int add_command_ports(json_t *app,
                             const struct cli_arguments *args,
                             const json_t *nodes,
                             struct mu_error *err)
{
    json_t *ports = json_array();
    int status = 0;
    for (size_t i = 0; i < args->values.count && status == 0; i++) {
        if (args->values.v[i].option == CLI_PORT) {
            status = add_command_port(app, ports, nodes, args->values.v[i].text, err);
        }
    }
    if (json_array_size(ports) > 0) {
        (void)json_object_set(app, "portDefinitions", ports);
    }
    json_decref(ports);
    return status;
}

static int add_volume(json_t *volumes, const char *text, struct mu_error *err)
{
    /* Both paths must be absolute, because the agents do not know the user's working
     * directory. */
    const char *colon = strchr(text, ':');
    const char *end = colon == NULL ? NULL : colon + 1 + strcspn(colon + 1, ":");
    bool is_read_only = end != NULL && strcmp(end, ":ro") == 0;
    if (colon == NULL || text[0] != '/' || colon[1] != '/' ||
        (*end != '\0' && !is_read_only && strcmp(end, ":rw") != 0)) {
        return mu_fail(err, MU_E_INVALID,
                       "--volume: '%.60s' must be /DIR/ON/HOST:/DIR/IN/CONTAINER, "
                       "followed by :ro if the container must not write",
                       text);
    }
    (void)json_array_append_new(
        volumes, json_pack("{s:s%, s:s%, s:s}", "hostPath", text, (size_t)(colon - text),
                           "containerPath", colon + 1, (size_t)(end - colon - 1), "mode",
                           is_read_only ? "RO" : "RW"));
    return 0;
}

static int add_container(json_t *app,
                         const struct cli_arguments *args,
                         const json_t *nodes,
                         const char *image,
                         struct mu_error *err)
{
    json_t *mappings = json_array();
    json_t *volumes = json_array();
    int status = 0;
    for (size_t i = 0; i < args->values.count && status == 0; i++) {
        const struct cli_option_value *v = &args->values.v[i];
        if (v->option == CLI_PORT) {
            status = add_mapping(app, mappings, nodes, v->text, err);
        } else if (v->option == CLI_VOLUME) {
            status = add_volume(volumes, v->text, err);
        }
    }
    json_t *container =
        json_pack("{s:s, s:{s:s}}", "type", "DOCKER", "docker", "image", image);
    /* A container shares the network of its host unless it has ports of its own. Marathon
     * maps ports only in the networks container/bridge and container. */
    if (json_array_size(mappings) > 0) {
        (void)json_object_set(container, "portMappings", mappings);
        (void)json_object_set_new(app, "networks",
                                  json_pack("[{s:s}]", "mode", "container/bridge"));
    }
    if (json_array_size(volumes) > 0) {
        (void)json_object_set(container, "volumes", volumes);
    }
    json_decref(mappings);
    json_decref(volumes);
    (void)json_object_set_new(app, "container", container);
    return status;
}

static int
add_options(json_t *app, const struct cli_arguments *args, struct mu_error *err)
{
    const char *mem = cli_value(args, CLI_MEM);
    const char *cpus = cli_value(args, CLI_CPUS);
    json_t *megabytes = cli_parse_megabytes(mem == NULL ? "128" : mem);
    double cores = 0.1;
    if (megabytes == NULL) {
        return mu_fail(err, MU_E_INVALID,
                       "--mem: '%.60s' is not a size; write 512 or 2GB", mem);
    }
    (void)json_object_set_new(app, "mem", megabytes);
    if (cpus != NULL) {
        int status = mu_parse_double(cpus, &cores, err);
        MU_ASSERT(status == 0); /* the parser of the arguments has checked it */
    }
    (void)json_object_set_new(app, "cpus", json_real(cores));
    int status = 0;
    for (size_t i = 0; i < args->values.count && status == 0; i++) {
        const struct cli_option_value *v = &args->values.v[i];
        if (v->option == CLI_ENV || v->option == CLI_LABEL) {
            status = cli_definition_set_pair(
                app, NULL, v->option == CLI_ENV ? "env" : "labels", v->text, err);
        }
    }
    return status;
}

/* Decide between an image and a command, and add it. */
static int add_program(json_t *app,
                       const struct cli_arguments *args,
                       const json_t *nodes,
                       char **out_id,
                       char **out_note,
                       struct mu_error *err)
{
    const char *const *words = args->words.v;
    size_t count = args->words.count;
    const char *image = cli_value(args, CLI_IMAGE);
    if (image == NULL && count == 0) {
        return mu_fail(err, MU_E_INVALID, "muster run needs an image or a command");
    }
    if (image != NULL && cli_has(args, CLI_NATIVE)) {
        return mu_fail(err, MU_E_INVALID, "--image and --native cannot be used together");
    }
    if (image == NULL && !cli_has(args, CLI_NATIVE) &&
        looks_like_image(words[0], count)) {
        image = words[0];
        words++;
        count--;
    }
    mu_auto_free char *command =
        count == 0 && image != NULL ? NULL : join_command(words, count);
    if (image == NULL && cli_has(args, CLI_VOLUME)) {
        return mu_fail(err, MU_E_INVALID,
                       "--volume is for images; name one with --image. A command on the "
                       "host sees all directories.");
    }
    *out_id = make_id(image != NULL ? image : command, image != NULL, "app");
    *out_note = image != NULL ? mu_xasprintf("the image %s%s%s", image,
                                             command == NULL ? "" : " with the command ",
                                             command == NULL ? "" : command)
                              : mu_xasprintf("the command %s", command);
    /* Marathon passes `args` to the image as they are, like `docker run`, and runs `cmd`
     * with /bin/sh -c. So an image gets `args`, unless the command is a single argument
     * with blanks in it. Such an argument can only be a line for the shell. */
    if (image != NULL && command != NULL && (count > 1 || strchr(command, ' ') == NULL)) {
        json_t *list = json_array();
        for (size_t i = 0; i < count; i++) {
            (void)json_array_append_new(list, json_string(words[i]));
        }
        (void)json_object_set_new(app, "args", list);
    } else if (command != NULL) {
        (void)json_object_set_new(app, "cmd", json_string(command));
    }
    return image == NULL ? add_command_ports(app, args, nodes, err)
                         : add_container(app, args, nodes, image, err);
}

int cli_definition_of_run(const struct cli_arguments *args,
                          const json_t *nodes,
                          json_t **out,
                          char **out_note,
                          struct mu_error *err)
{
    json_t *app = json_object();
    mu_auto_free char *id = NULL;
    mu_auto_free char *note = NULL;
    int status = add_program(app, args, nodes, &id, &note, err);
    if (status == 0) {
        (void)json_object_set_new(
            app, "instances",
            json_integer((json_int_t)cli_count(args, CLI_INSTANCES, 1)));
        status = add_options(app, args, err);
    }
    if (status < 0) {
        json_decref(app);
        return status;
    }
    const char *name = cli_value(args, CLI_NAME);
    (void)json_object_set_new(app, "id", json_string(name != NULL ? name : id));
    *out = app;
    *out_note = mu_steal(&note);
    return 0;
}

/* ---- muster job run ---- */

char *cli_job_id(const char *text)
{
    char *id = mu_xstrdup(text + (text[0] == '/'));
    size_t len = strlen(id);
    while (len > 0 && id[len - 1] == '/') {
        id[--len] = '\0';
    }
    for (char *slash = id; (slash = strchr(slash, '/')) != NULL;) {
        *slash = '.';
    }
    return id;
}

static bool is_text(const char *word)
{
    json_auto_t *text = json_string(word);
    return text != NULL;
}

static const char *mistake_of_job(const struct cli_arguments *args)
{
    uint64_t limit_ms = 1;
    const char *limit = cli_value(args, CLI_TIME_LIMIT);
    /* JSON could not hold such a text, and the job would silently lack it. */
    for (size_t i = 0; i < args->words.count; i++) {
        if (!is_text(args->words.v[i])) {
            return "A word of the command is not UTF-8.";
        }
    }
    for (size_t i = 0; i < args->values.count; i++) {
        if (args->values.v[i].text != NULL && !is_text(args->values.v[i].text)) {
            return "The value of an option is not UTF-8.";
        }
    }
    if (args->words.count == 0 && !cli_has(args, CLI_IMAGE)) {
        return "A job needs a command, or an image in --image.";
    }
    if (cli_has(args, CLI_LIKE_VOLUMES) && !cli_has(args, CLI_LIKE)) {
        return "--volumes needs --like, which names the app that has them.";
    }
    if (cli_has(args, CLI_TIMEZONE) && !cli_has(args, CLI_SCHEDULE)) {
        return "--timezone needs --schedule.";
    }
    if (limit != NULL &&
        (mu_duration_parse(limit, &limit_ms, NULL) < 0 || limit_ms == 0)) {
        return "--time-limit must be more than 0. Leave it out for no limit.";
    }
    return cli_count(args, CLI_RETRIES, 0) > UINT32_MAX ? "--retries is too large."
                                                        : NULL;
}

/* As in `muster run`, an image gets the words as `args`, so that it needs no shell. With
 * --like, the words go through the shell. As `args` they could become the arguments of
 * the app's own program. */
static void add_job_command(json_t *run, const struct cli_arguments *args)
{
    const char *const *words = args->words.v;
    size_t count = args->words.count;
    if (count == 0) {
        return;
    }
    if (cli_has(args, CLI_IMAGE) && (count > 1 || is_plain_word(words[0]))) {
        json_t *list = json_array();
        for (size_t i = 0; i < count; i++) {
            (void)json_array_append_new(list, json_string(words[i]));
        }
        (void)json_object_set_new(run, "args", list);
    } else {
        mu_auto_free char *command = join_command(words, count);
        (void)json_object_set_new(run, "cmd", json_string(command));
    }
}

static void add_job_options(json_t *run, const struct cli_arguments *args)
{
    const char *image = cli_value(args, CLI_IMAGE), *like = cli_value(args, CLI_LIKE);
    const char *limit = cli_value(args, CLI_TIME_LIMIT);
    uint64_t retries = cli_count(args, CLI_RETRIES, 0), limit_ms;
    if (image != NULL) {
        (void)json_object_set_new(run, "docker", json_pack("{s:s}", "image", image));
    }
    if (like != NULL) {
        (void)json_object_set_new(run, "like",
                                  json_sprintf("%s%s", like[0] == '/' ? "" : "/", like));
    }
    if (cli_has(args, CLI_LIKE_VOLUMES)) {
        (void)json_object_set_new(run, "likeVolumes", json_true());
    }
    if (limit != NULL && mu_duration_parse(limit, &limit_ms, NULL) == 0) {
        uint64_t limit_s = (limit_ms - 1) / 1000 + 1;
        (void)json_object_set_new(run, "timeLimitSeconds",
                                  json_integer((json_int_t)limit_s));
    }
    if (retries > 0) {
        (void)json_object_set_new(run, "restart",
                                  json_pack("{s:s, s:I}", "policy", "ON_FAILURE",
                                            "retries", (json_int_t)retries));
    }
}

/* A job without a name lies in the group of its app, because the rules of access may
 * allow the user nothing else. */
static char *choose_job_id(const struct cli_arguments *args)
{
    const char *like = cli_value(args, CLI_LIKE);
    if (cli_has(args, CLI_JOB_NAME)) {
        return cli_job_id(cli_value(args, CLI_JOB_NAME));
    }
    bool is_image = args->words.count == 0;
    mu_auto_free char *name = make_id(
        is_image ? cli_value(args, CLI_IMAGE) : args->words.v[0], is_image, "job");
    const char *slash = like != NULL ? strrchr(like, '/') : NULL;
    mu_auto_free char *path =
        slash == NULL ? mu_xstrdup(name)
                      : mu_xasprintf("%.*s/%s", (int)(slash - like), like, name);
    return cli_job_id(path);
}

int cli_definition_of_job(const struct cli_arguments *args,
                          json_t **out,
                          struct mu_error *err)
{
    const char *mistake = mistake_of_job(args);
    if (mistake != NULL) {
        return mu_fail(err, MU_E_INVALID, "%s", mistake);
    }
    json_auto_t *run = json_object();
    int status = add_options(run, args, err);
    if (status < 0) {
        return status;
    }
    if (cli_has(args, CLI_LIKE) && !cli_has(args, CLI_MEM)) {
        (void)json_object_del(run, "mem"); /* the run gets the app's memory */
    }
    add_job_command(run, args);
    add_job_options(run, args);
    mu_auto_free char *id = choose_job_id(args);
    json_t *job = json_pack("{s:s, s:O*, s:O}", "id", id, "labels",
                            json_object_get(run, "labels"), "run", run);
    (void)json_object_del(run, "labels");
    if (cli_has(args, CLI_SCHEDULE)) {
        (void)json_object_set_new(job, "schedules",
                                  json_pack("[{s:s, s:s, s:s*, s:s}]", "id", "default",
                                            "cron", cli_value(args, CLI_SCHEDULE),
                                            "timezone", cli_value(args, CLI_TIMEZONE),
                                            "concurrencyPolicy", "FORBID"));
    }
    *out = job;
    return 0;
}
