/* See flags.h. Each flag of each table has an entry, which points to its table and to the
 * table's values. */
#include "flags/flags.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <muster/kind/api.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/flag_values.h"
#include "base/nearest.h"
#include "base/vec.h"
#include "flags/defaults.h"
#include "flags/environment.h"
#include "flags/foreign_flags.h"
#include "flags/options.h"
#include "system/file.h"
#include "system/log_sinks.h"

#define NAME_MAX_LEN 96u
#define VALUE_FILE_MAX (1024u * 1024)
#define FILE_PREFIX "file://"

struct group {
    struct flags_table src; /* its title is the copy in `title` */
    char *title;
    struct mu_flags *values;
};

struct entry {
    char full_name[NAME_MAX_LEN];
    size_t group;
    const struct mu_flag *flag;
    bool given;         /* on the command line */
    bool is_first_name; /* no earlier entry has this full name */
};

struct flags {
    MU_VEC(struct group) groups;
    MU_VEC(struct entry) entries;
    const struct flags_alias *aliases;
    uint32_t command; /* enum options_command; 0: no flags of Mesos and Marathon */
};

/* The state of one flags_parse. */
struct parse {
    struct flags *f;
    const struct flags_input *in;
    struct mu_buf *errors, *warnings;
    MU_VEC(const char *) judged; /* names of foreign flags on the command line */
    bool failed;
};

struct flags *flags_create(void)
{
    return MU_NEW(struct flags);
}

void flags_destroy(struct flags *f)
{
    if (f == NULL) {
        return;
    }
    for (size_t i = 0; i < f->groups.count; i++) {
        mu_flags_destroy(f->groups.v[i].values);
        free(f->groups.v[i].title);
    }
    MU_VEC_RELEASE(&f->groups);
    MU_VEC_RELEASE(&f->entries);
    free(f);
}

void flags_set_aliases(struct flags *f, const struct flags_alias *aliases)
{
    f->aliases = aliases;
}

void flags_set_command(struct flags *f, uint32_t command)
{
    f->command = command;
}

/* ---- tables ---- */

static bool is_name(const char *name)
{
    /* A name may take half of NAME_MAX_LEN. The other half is for the plugin's name,
     * which is the prefix of a plugin's flag. */
    if (name[0] < 'a' || name[0] > 'z' || strlen(name) >= NAME_MAX_LEN / 2) {
        return false;
    }
    for (const char *p = name; *p != '\0'; p++) {
        if (!islower((unsigned char)*p) && !isdigit((unsigned char)*p) && *p != '_') {
            return false;
        }
    }
    /* --no-x and --disable_x mean "not x", so no flag may have such a name. */
    return strncmp(name, "no_", 3) != 0 && strncmp(name, "disable_", 8) != 0;
}

int flags_check_table(const struct mu_flag *table, struct mu_error *err)
{
    for (size_t i = 0; table != NULL && table[i].name != NULL; i++) {
        const struct mu_flag *flag = &table[i];
        if (!is_name(flag->name)) {
            return mu_fail(err, MU_E_INVALID,
                           "flag name '%s' is not lower-case letters, digits and "
                           "underscores (and no 'no_' or 'disable_' in front)",
                           flag->name);
        }
        if (flag->type < MU_FLAG_STRING || flag->type > MU_FLAG_LIST) {
            return mu_fail(err, MU_E_INVALID, "flag '%s' has the unknown type %u",
                           flag->name, flag->type);
        }
        if (flag->help == NULL) {
            return mu_fail(err, MU_E_INVALID, "flag '%s' has no help", flag->name);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(table[k].name, flag->name) == 0) {
                return mu_fail(err, MU_E_INVALID, "flag '%s' is declared twice",
                               flag->name);
            }
        }
    }
    struct mu_flags *values = NULL;
    int status = mu_flags_create(table, &values, err); /* this checks the defaults */
    mu_flags_destroy(values);
    return status;
}

static struct entry *find(const struct flags *f, const char *full_name)
{
    for (size_t i = 0; i < f->entries.count; i++) {
        if (strcmp(f->entries.v[i].full_name, full_name) == 0) {
            return &f->entries.v[i];
        }
    }
    return NULL;
}

static bool is_global(const struct flags *f, const struct entry *e)
{
    return f->groups.v[e->group].src.prefix == NULL ||
           (e->flag->bits & MU_FLAG_GLOBAL_NAME) != 0;
}

static int add_entry(struct flags *f, const struct mu_flag *flag, struct mu_error *err)
{
    static const char *const reserved[] = {"help", "version", "list_plugins"};
    struct entry e = {.flag = flag, .group = f->groups.count - 1};
    const char *prefix = f->groups.v[e.group].src.prefix;
    bool is_bare = is_global(f, &e);
    (void)snprintf(e.full_name, sizeof(e.full_name), "%s%s%s", is_bare ? "" : prefix,
                   is_bare ? "" : "_", flag->name);
    for (size_t i = 0; i < MU_COUNT_OF(reserved); i++) {
        if (strcmp(reserved[i], e.full_name) == 0) {
            return mu_fail(err, MU_E_EXISTS, "flag '--%s' is reserved by muster",
                           e.full_name);
        }
    }
    struct entry *taken = find(f, e.full_name);
    /* Several tables may declare the same global name with the same type. Then all these
     * tables get the value. */
    bool shares = taken != NULL && is_bare && is_global(f, taken) &&
                  taken->group != e.group && taken->flag->type == flag->type;
    /* The earlier table gives this name up for the plugin's flag: see FLAGS_YIELDS. */
    if (taken != NULL && !shares && prefix != NULL && is_global(f, taken) &&
        (taken->flag->bits & FLAGS_YIELDS) != 0) {
        taken->full_name[0] = '\0'; /* hides that entry from find() */
        taken->is_first_name = false;
        taken = NULL;
    }
    /* Extensions come last, so their flags yield in the other direction. */
    if (taken != NULL && !shares && (flag->bits & FLAGS_YIELDS) != 0) {
        return 0;
    }
    if (taken != NULL && !shares) {
        return mu_fail(err, MU_E_EXISTS, "flag '--%s' is declared by '%s' already",
                       e.full_name, f->groups.v[taken->group].src.title);
    }
    e.is_first_name = taken == NULL;
    MU_VEC_PUSH(&f->entries, e);
    return 0;
}

int flags_add(struct flags *f,
              const struct flags_table *src,
              const struct mu_flags **out_values,
              struct mu_error *err)
{
    int status = flags_check_table(src->table, err);
    if (status < 0) {
        return status;
    }
    size_t entries_before = f->entries.count;
    struct group fresh = {.src = *src, .title = mu_xstrdup(src->title)};
    fresh.src.title = fresh.title;
    MU_VEC_PUSH(&f->groups, fresh);
    for (size_t i = 0; src->table != NULL && src->table[i].name != NULL; i++) {
        status = add_entry(f, &src->table[i], err);
        if (status < 0) {
            /* A table that is refused must leave no entries behind. */
            f->entries.count = entries_before;
            f->groups.count--;
            free(fresh.title);
            return status;
        }
    }
    struct group *g = &f->groups.v[f->groups.count - 1];
    status = mu_flags_create(src->table, &g->values, err);
    MU_ASSERT(status == 0); /* it was checked above */
    if (out_values != NULL) {
        *out_values = g->values;
    }
    return 0;
}

/* ---- parsing ---- */

/* Return the name that the user probably meant, or NULL if no name is similar. */
static const char *nearest_flag(const struct flags *f, const char *name)
{
    MU_VEC(const char *) names = {0};
    for (size_t i = 0; i < f->entries.count; i++) {
        if ((f->entries.v[i].flag->bits & MU_FLAG_HIDDEN) == 0 &&
            f->entries.v[i].is_first_name) {
            MU_VEC_PUSH(&names, f->entries.v[i].full_name);
        }
    }
    const char *nearest = nearest_name(name, names.v, names.count);
    MU_VEC_RELEASE(&names);
    return nearest;
}

__attribute__((format(printf, 2, 3))) static void
complain(struct parse *p, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    (void)mu_buf_printf(p->errors, "%s\n", text);
    p->failed = true;
}

int flags_assign(struct flags *f,
                 const char *full_name,
                 const char *text,
                 struct mu_error *err)
{
    int status = MU_E_NOT_FOUND;
    /* Several tables can declare the same global name. */
    for (size_t i = 0; i < f->entries.count; i++) {
        const struct entry *e = &f->entries.v[i];
        if (strcmp(e->full_name, full_name) != 0) {
            continue;
        }
        struct mu_flags *values = f->groups.v[e->group].values;
        status = mu_flags_assign(values, e->flag->name, text, err);
        if (status < 0) {
            return status;
        }
    }
    return status == 0 ? 0 : mu_fail(err, status, "no flag '--%s'", full_name);
}

/* Copy the value without characters that the user did not intend. Files with Windows line
 * breaks leave a '\r' at the end of a value. Blanks at both ends are removed too, except
 * from a secret, where they may be intended. e is NULL for a flag that no table has. */
static char *clean_value(const struct entry *e, const char *text)
{
    const char *strange =
        e != NULL && (e->flag->bits & MU_FLAG_SECRET) != 0 ? "\r\n" : " \t\r\n";
    text += strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0; /* a byte-order mark */
    text += strspn(text, strange);
    size_t len = strlen(text);
    while (len > 0 && strchr(strange, text[len - 1]) != NULL) {
        len--;
    }
    return mu_xstrndup(text, len);
}

/* The path of the file that a value names, or NULL. For --resources, Mesos also accepts a
 * path without "file://". */
static const char *named_file(const struct entry *e, const char *value)
{
    if (strncmp(value, FILE_PREFIX, strlen(FILE_PREFIX)) == 0) {
        return value + strlen(FILE_PREFIX);
    }
    return value[0] == '/' && strcmp(e->full_name, "resources") == 0 ? value : NULL;
}

/* Marathon also has the flag zk_session_timeout, but its value is a number of
 * milliseconds without a unit. */
static bool lacks_unit(const struct entry *e, const char *value)
{
    return strcmp(e->full_name, "zk_session_timeout") == 0 && value[0] != '\0' &&
           value[strspn(value, "0123456789")] == '\0';
}

/* Give the value to every table that declares the name. origin is how the user has named
 * the flag, such as "--port" or "MUSTER_PORT". */
static void
give(struct parse *p, const struct entry *first, const char *origin, const char *text)
{
    mu_auto_free char *value = clean_value(first, text);
    struct mu_error err = {0};
    const char *path = named_file(first, value);
    if (path != NULL && (first->flag->bits & FLAGS_FILE) != 0) {
        memmove(value, path, strlen(path) + 1);
        path = NULL;
    }
    if (path != NULL) {
        mu_auto_free char *content = NULL;
        if (file_read_text(path, VALUE_FILE_MAX, &content, &err) < 0) {
            complain(p, "%s: %s", origin, err.text);
            return;
        }
        /* `path` points into `value`, so free `value` only after the file was read. */
        free(value);
        value = clean_value(first, content);
    }
    if (lacks_unit(first, value)) {
        char *with_unit = mu_xasprintf("%sms", value);
        free(value);
        value = with_unit;
    }
    if (flags_assign(p->f, first->full_name, value, &err) < 0) {
        complain(p, "%s: %s", origin, err.text);
    }
}

/* Convert a name to lower case and underscores. Returns false if the name is empty or too
 * long. */
static bool normalise(const char *arg, size_t len, char *out)
{
    if (len == 0 || len >= NAME_MAX_LEN) {
        return false;
    }
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)arg[i];
        out[i] = c == '-' ? '_' : (char)tolower(c);
    }
    out[len] = '\0';
    return true;
}

static struct entry *find_or_alias(struct parse *p, const char *name)
{
    struct entry *e = find(p->f, name);
    const struct flags_alias *a = p->f->aliases;
    for (; e == NULL && a != NULL && a->old_name != NULL; a++) {
        if (strcmp(a->old_name, name) != 0) {
            continue;
        }
        e = find(p->f, a->name);
        if (e != NULL) {
            (void)mu_buf_printf(p->warnings, "--%s is an old name of --%s\n", name,
                                a->name);
        }
    }
    return e;
}

/* Return the length of the name's prefix "no_" or "disable_", or 0 if it has neither. */
static size_t negation_len(const char *name)
{
    return strncmp(name, "no_", 3) == 0 ? 3 : strncmp(name, "disable_", 8) == 0 ? 8 : 0;
}

static struct entry *find_negated(struct parse *p, const char *name)
{
    size_t skip = negation_len(name);
    return skip == 0 ? NULL : find_or_alias(p, name + skip);
}

/* The value of a flag without '=' is the next argument, unless that argument is a flag
 * too. */
static const char *next_value(const struct parse *p, int *at)
{
    if (*at + 1 < p->in->argc && strncmp(p->in->argv[*at + 1], "--", 2) != 0) {
        (*at)++;
        return p->in->argv[*at];
    }
    return NULL;
}

/* The extension that is not loaded and would have a flag of this name, or NULL. */
static const char *absent_owner(const struct flags *f, const char *name)
{
    for (size_t i = 0; i < f->entries.count; i++) {
        const struct mu_flag *flag = f->entries.v[i].flag;
        size_t len = strlen(flag->name);
        if ((flag->bits & FLAGS_SWITCH) != 0 &&
            strcmp(flag->default_text, "false") == 0 &&
            strncmp(name, flag->name, len) == 0 && name[len] == '_') {
            return flag->name;
        }
    }
    return NULL;
}

static void unknown(struct parse *p, const char *name)
{
    /* The first parse does not know the flags of the plugins yet (options.h). */
    if (p->in->known_only) {
        return;
    }
    const char *nearest = nearest_flag(p->f, name);
    const char *owner = absent_owner(p->f, name + negation_len(name));
    if (owner != NULL) {
        complain(p, "unknown flag '--%s'; the extension %s is not loaded", name, owner);
    } else if (nearest != NULL) {
        complain(p, "unknown flag '--%s'; did you mean '--%s'?", name, nearest);
    } else {
        complain(p, "unknown flag '--%s'; --help lists all flags", name);
    }
}

/* ---- flags that only Mesos or Marathon have ---- */

/* Check the value of a flag that Muster does not have. Unless the value is harmless, the
 * result is a warning or an error. */
static void judge(struct parse *p,
                  const struct foreign_flag *flag,
                  const char *origin,
                  const char *text)
{
    mu_auto_free char *value = clean_value(NULL, text);
    if (foreign_judge(flag, origin, value, p->errors, p->warnings) < 0) {
        p->failed = true;
    }
}

static bool was_judged(const struct parse *p, const struct foreign_flag *flag)
{
    for (size_t i = 0; i < p->judged.count; i++) {
        if (strcmp(p->judged.v[i], flag->name) == 0) {
            return true;
        }
    }
    return false;
}

/* Handle a flag that no table has. text is the part after the '=', or NULL. */
static void parse_foreign(struct parse *p, const char *name, const char *text, int *at)
{
    const struct foreign_flag *flag = foreign_find(p->f->command, name);
    if (flag == NULL) {
        /* --no-x of a boolean means x=false, as for our own flags. */
        size_t skip = negation_len(name);
        flag = skip == 0 ? NULL : foreign_find(p->f->command, name + skip);
        if (flag == NULL || !foreign_is_bool(flag) || text != NULL) {
            unknown(p, name);
            return;
        }
        text = "false";
    }
    if (text == NULL) {
        text = foreign_is_bool(flag) ? "true" : next_value(p, at);
    }
    if (!p->in->known_only) {
        char origin[NAME_MAX_LEN + 2];
        (void)snprintf(origin, sizeof(origin), "--%s", name);
        judge(p, flag, origin, text == NULL ? "" : text);
        /* The command line has priority, so judge_environment() must skip this flag. */
        MU_VEC_PUSH(&p->judged, flag->name);
    }
}

/* Parse the argument at *at, which begins with "--". If its value is the next argument,
 * *at advances to that argument. */
static void parse_flag(struct parse *p, int *at)
{
    const char *arg = p->in->argv[*at] + 2;
    size_t name_len = strcspn(arg, "=");
    const char *text = arg[name_len] == '=' ? arg + name_len + 1 : NULL;
    char name[NAME_MAX_LEN];
    if (!normalise(arg, name_len, name)) {
        if (!p->in->known_only) {
            complain(p, "'--%.40s' is not a flag", arg);
        }
        return;
    }
    struct entry *e = find_or_alias(p, name);
    bool negated = false;
    if (e == NULL) {
        e = find_negated(p, name);
        negated = e != NULL;
    }
    if (e == NULL) {
        parse_foreign(p, name, text, at);
        return;
    }
    bool is_bool = e->flag->type == MU_FLAG_BOOL;
    if (negated && (!is_bool || text != NULL)) {
        complain(p,
                 is_bool ? "--%s takes no value" : "--%s: only booleans can be negated",
                 name);
        return;
    }
    if (text == NULL) {
        text = is_bool ? (negated ? "false" : "true") : next_value(p, at);
    }
    char origin[NAME_MAX_LEN + 2];
    (void)snprintf(origin, sizeof(origin), "--%s", name);
    if (text == NULL) {
        complain(p, "%s needs a value: %s=...", origin, origin);
    } else if (e->given && (e->flag->bits & MU_FLAG_REPEATABLE) == 0) {
        complain(p, "%s is given twice", origin);
    } else {
        e->given = true;
        give(p, e, origin, text);
    }
}

static void parse_arguments(struct parse *p)
{
    for (int i = 0; i < p->in->argc; i++) {
        const char *arg = p->in->argv[i];
        if (strncmp(arg, "--", 2) == 0 && arg[2] != '\0') {
            parse_flag(p, &i);
        } else if (!p->in->known_only && strcmp(arg, "--") != 0) {
            complain(p, "unexpected argument '%.40s'", arg);
        }
    }
}

/* Docker and Kubernetes set variables for linked containers and services. A service that
 * is called "mesos" gives MESOS_PORT=tcp://10.0.0.1:5050, which is not meant for us. */
static bool is_service_link(const struct entry *e, const char *text)
{
    return e->flag->type == MU_FLAG_INT &&
           (strncmp(text, "tcp://", 6) == 0 || strncmp(text, "udp://", 6) == 0);
}

/* Return true if the environment variable for --master or --zk must be ignored. On an
 * agent, both flags name the master, so only the flag from the source with the higher
 * precedence is used. If both are set by MESOS_ variables, MESOS_MASTER is used. The
 * reason is that a master and an agent on one host often share an environment file, in
 * which MESOS_ZK is meant for the master. */
static bool is_outvoted(const struct parse *p,
                        const struct environment *env,
                        const struct entry *e,
                        uint32_t source)
{
    bool is_zk = strcmp(e->full_name, plugin_defaults.service.flag) == 0;
    /* `muster scheduler` needs both flags: --zk for its own election, and --master to
     * find the masters. */
    if ((!is_zk && strcmp(e->full_name, "master") != 0) ||
        p->f->command == OPTIONS_SCHEDULER) {
        return false;
    }
    const struct entry *other =
        find(p->f, is_zk ? "master" : plugin_defaults.service.flag);
    bool is_agent = p->f->command == OPTIONS_AGENT;
    if (other == NULL || (is_zk && !is_agent)) {
        return false; /* a master uses --zk for the election in any case */
    }
    uint32_t its = environment_find(env, other->full_name, other->flag->type).source;
    return other->given || its > source ||
           (is_zk && its == source && source == ENVIRONMENT_MESOS);
}

/* Remove the quotes around a value. A shell or systemd does this, but `docker run
 * --env-file` does not. Secrets keep their quotes, which may be a part of them. */
static char *without_quotes(const struct entry *e, const char *text)
{
    char *value = clean_value(e, text);
    size_t len = strlen(value);
    bool is_quoted = len >= 2 && (value[0] == '"' || value[0] == '\'') &&
                     strchr(value + 1, value[0]) == value + len - 1;
    if (is_quoted && (e == NULL || (e->flag->bits & MU_FLAG_SECRET) == 0)) {
        memmove(value, value + 1, len - 2);
        value[len - 2] = '\0';
    }
    return value;
}

static void parse_environment(struct parse *p, const struct environment *env)
{
    for (size_t i = 0; i < p->f->entries.count; i++) {
        const struct entry *e = &p->f->entries.v[i];
        /* The command line has priority over the environment. */
        if (e->given || !e->is_first_name) {
            continue;
        }
        struct environment_value v = environment_find(env, e->full_name, e->flag->type);
        if (v.text == NULL || is_outvoted(p, env, e, v.source)) {
            continue;
        }
        if (is_service_link(e, v.text)) {
            (void)mu_buf_printf(p->warnings, "%s is the address of a service: ignored\n",
                                v.name);
            continue;
        }
        mu_auto_free char *value = without_quotes(e, v.text);
        give(p, e, v.name, value);
    }
}

/* Check the variables of flags that no table has. Such a variable must not be ignored,
 * because it may ask for protection that Muster does not have. */
static void judge_environment(struct parse *p, const struct environment *env)
{
    const struct foreign_flag *flag = foreign_table();
    for (; flag->name != NULL; flag++) {
        struct environment_value v = environment_find_foreign(env, flag);
        if (v.text != NULL && find(p->f, flag->name) == NULL && !was_judged(p, flag)) {
            mu_auto_free char *value = without_quotes(NULL, v.text);
            judge(p, flag, v.name, value);
        }
    }
}

static void warn_of_absent_owners(struct parse *p)
{
    static const char prefix[] = "MUSTER_";
    for (const char *const *v = p->in->envp; v != NULL && *v != NULL; v++) {
        size_t skip = strlen(prefix), len = strcspn(*v, "=");
        char name[NAME_MAX_LEN];
        bool is_unknown = strncmp(*v, prefix, skip) == 0 &&
                          normalise(*v + skip, len - skip, name) &&
                          find(p->f, name) == NULL;
        const char *owner = is_unknown ? absent_owner(p->f, name) : NULL;
        if (owner != NULL) {
            (void)mu_buf_printf(p->warnings,
                                "%.*s has no effect: the extension %s is not loaded\n",
                                (int)len, *v, owner);
        }
    }
}

static void ask_for_required(struct parse *p)
{
    for (size_t i = 0; i < p->f->entries.count; i++) {
        const struct entry *e = &p->f->entries.v[i];
        const struct mu_flags *values = p->f->groups.v[e->group].values;
        if ((e->flag->bits & MU_FLAG_REQUIRED) != 0 &&
            mu_flags_text(values, e->flag->name) == NULL) {
            complain(p, "--%s is needed: %s", e->full_name, e->flag->help);
        }
    }
}

int flags_parse(struct flags *f,
                const struct flags_input *input,
                struct mu_buf *errors,
                struct mu_buf *warnings)
{
    struct parse p = {.f = f, .in = input, .errors = errors, .warnings = warnings};
    const struct environment env = {
        .envp = input->envp, .command = f->command, .aliases = f->aliases};
    /* Parse the arguments first, because parse_environment() skips the flags that the
     * command line has set. */
    parse_arguments(&p);
    parse_environment(&p, &env);
    if (!input->known_only) {
        judge_environment(&p, &env);
        warn_of_absent_owners(&p);
        ask_for_required(&p);
    }
    MU_VEC_RELEASE(&p.judged);
    return p.failed ? MU_E_INVALID : 0;
}

/* ---- showing ---- */

void flags_each(const struct flags *f,
                void (*cb)(void *arg, const char *full_name, const char *value),
                void *arg)
{
    MU_AUTO_BUF(shown, 2 * VALUE_FILE_MAX);
    for (size_t i = 0; i < f->entries.count; i++) {
        const struct entry *e = &f->entries.v[i];
        if (!e->is_first_name) {
            continue;
        }
        const char *text = mu_flags_text(f->groups.v[e->group].values, e->flag->name);
        mu_buf_clear(&shown);
        if (text == NULL) {
            cb(arg, e->full_name, NULL);
        } else if ((e->flag->bits & MU_FLAG_SECRET) != 0) {
            cb(arg, e->full_name, "***");
        } else {
            (void)mu_buf_puts(&shown, text);
            plugin_defaults.service.hide_secret(&shown);
            rt_hide_credentials(&shown);
            cb(arg, e->full_name, mu_buf_str(&shown));
        }
    }
}

bool flags_has(const struct flags *f, const char *full_name)
{
    return find(f, full_name) != NULL;
}

const char *flags_text(const struct flags *f, const char *full_name)
{
    const struct entry *e = find(f, full_name);
    return e != NULL ? mu_flags_text(f->groups.v[e->group].values, e->flag->name) : NULL;
}

bool flags_value(const struct flags *f,
                 const char *full_name,
                 struct mu_flag_value_row *out)
{
    const struct entry *e = full_name[0] != '\0' ? find(f, full_name) : NULL;
    if (e == NULL) {
        return false;
    }
    const struct mu_flags *values = f->groups.v[e->group].values;
    const char *name = e->flag->name;
    const char *text = mu_flags_text(values, name);
    *out = (struct mu_flag_value_row){.type = e->flag->type,
                                      .is_set = mu_flags_is_set(values, name)};
    if (text == NULL || (e->flag->bits & MU_FLAG_SECRET) != 0) {
        return true;
    }
    switch ((enum mu_flag_type)out->type) {
    case MU_FLAG_STRING:
        out->text = text[0] != '\0' ? text : NULL;
        break;
    case MU_FLAG_BOOL:
        out->is_on = mu_flags_bool(values, name);
        out->is_off = !out->is_on;
        break;
    case MU_FLAG_INT:
        out->number = mu_flags_int(values, name);
        break;
    case MU_FLAG_BYTES:
        out->quantity = mu_flags_bytes(values, name);
        break;
    case MU_FLAG_DURATION:
        out->quantity = mu_flags_duration_ms(values, name);
        break;
    case MU_FLAG_LIST:
        break;
    }
    if (out->type == MU_FLAG_LIST || (e->flag->bits & MU_FLAG_REPEATABLE) != 0) {
        out->item_count = mu_flags_list(values, name, &out->items);
    }
    return true;
}

size_t flags_table_count(const struct flags *f)
{
    return f->groups.count;
}

const struct flags_table *flags_table_get(const struct flags *f, size_t index)
{
    MU_PRE(index < f->groups.count);
    return &f->groups.v[index].src;
}

void flags_table_each(const struct flags *f,
                      size_t index,
                      void (*cb)(void *arg, const struct flags_shown *shown),
                      void *arg)
{
    for (size_t i = 0; i < f->entries.count; i++) {
        const struct entry *e = &f->entries.v[i];
        if (e->group == index && e->is_first_name &&
            (e->flag->bits & MU_FLAG_HIDDEN) == 0) {
            const struct flags_shown shown = {e->full_name, e->flag};
            cb(arg, &shown);
        }
    }
}
