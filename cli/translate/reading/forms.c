/* See forms.h. */
#include "cli/translate/reading/forms.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "base/parse.h"
#include "base/vec.h"
#include "cli/translate/extension/booleans.h"
#include "cli/translate/values.h"

/* The row's path as people know it: "deploy.replicas" or "volumes.*.driver". */
static const char *key_label(const struct cmp_key *row)
{
    return row->path + (cmp_begins(row->path, CMP_SERVICE) ? strlen(CMP_SERVICE) : 0);
}

static bool is_row(const struct cmp_key *row, const char *path)
{
    return strcmp(row->path, path) == 0;
}

/* `words` has blanks between them. */
static bool is_among(const char *text, const char *words)
{
    for (size_t len; *words != '\0'; words += len + (words[len] == ' ')) {
        len = strcspn(words, " ");
        if (strlen(text) == len && strncmp(text, words, len) == 0) {
            return true;
        }
    }
    return false;
}

/* Cut the text at the first `separator`, and return what follows, or NULL. */
static char *cut_at(char *text, char separator)
{
    char *at = text != NULL ? strchr(text, separator) : NULL;
    if (at != NULL) {
        *at++ = '\0';
    }
    return at;
}

/* The form of such a scalar is known only after the interpolation. */
static bool awaits_variable(const struct cmp_run *r, const struct cmp_node *n)
{
    return r->keeps_variables && strchr(n->text, '$') != NULL;
}

/* ---- short forms ---- */

/* [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]. A range gives an entry for each port. */
static void
add_short_ports(struct cmp_run *r, const struct cmp_node *n, struct cmp_node *list)
{
    char *text = mu_arena_strdup(&r->arena, n->text), *address = NULL;
    const char *protocol = cut_at(text, '/'), *published = "", *target = text;
    char *colon = strrchr(text, ':');
    if (colon != NULL) {
        *colon = '\0';
        target = colon + 1;
        colon = strrchr(text, ':');
        published = colon != NULL ? colon + 1 : text;
    }
    if (colon != NULL) {
        *colon = '\0';
        address = text + (text[0] == '[');
        (void)cut_at(address, ']');
    }
    struct cmp_range inner, outer = {0, 0};
    if (!cmp_parse_range(target, &inner) ||
        (published[0] != '\0' &&
         (!cmp_parse_range(published, &outer) ||
          (inner.first != inner.last &&
           outer.last - outer.first != inner.last - inner.first)))) {
        cmp_error(r, n,
                  "'%s' is not a valid port. Write 80, 8000:80, 127.0.0.1:8000:80, "
                  "53:53/udp or 8000-8009:9000-9009.",
                  n->text);
        return;
    }
    if (inner.last - inner.first >= CMP_MEMBERS_MAX) {
        cmp_error(r, n,
                  "'%s' has too many ports. Use fewer, or 'network_mode: host' instead "
                  "of 'ports'.",
                  n->text);
        return;
    }
    for (unsigned i = 0; i <= inner.last - inner.first && list->count <= CMP_MEMBERS_MAX;
         i++) {
        struct cmp_node *port = cmp_new(r, CLI_NODE_MAP, n);
        cmp_put_text(r, port, "target",
                     mu_arena_printf(&r->arena, "%u", inner.first + i));
        if (published[0] != '\0') {
            cmp_put_text(r, port, "published",
                         inner.first == inner.last
                             ? published
                             : mu_arena_printf(&r->arena, "%u", outer.first + i));
        }
        if (address != NULL) {
            cmp_put_text(r, port, "host_ip", address);
        }
        cmp_put_text(r, port, "protocol",
                     protocol == NULL || strcasecmp(protocol, "tcp") == 0 ? "tcp"
                     : strcasecmp(protocol, "udp") == 0                   ? "udp"
                                                                          : protocol);
        cmp_append(list, port);
    }
}

static struct cmp_node *
inner_map(struct cmp_run *r, struct cmp_node *map, const char *key)
{
    if (cmp_member(map, key) == NULL) {
        cmp_put(map, key, cmp_new(r, CLI_NODE_MAP, map));
    }
    return cmp_member(map, key);
}

/* [SOURCE:]TARGET[:OPTION,...] */
static void fill_short_volume(struct cmp_run *r, const char *given, struct cmp_node *to)
{
    char *source = mu_arena_strdup(&r->arena, given);
    char *target = cut_at(source, ':'), *options = cut_at(target, ':');
    if (strchr(source, '\\') != NULL || (target != NULL && target[0] == '\\')) {
        cmp_error(r, to, "'%s' has a Windows path. Write a relative path with '/'.",
                  given);
        return;
    }
    bool is_path =
        target != NULL && source[0] != '\0' && strchr("./~", source[0]) != NULL;
    cmp_put_text(r, to, "type", is_path ? "bind" : "volume");
    cmp_put_text(r, to, "target", target != NULL ? target : source);
    if (target != NULL) {
        cmp_put_text(r, to, "source", source);
    }
    /* Without this map, Docker Compose would not create a missing source when it reads
     * the output of `config`. */
    if (is_path) {
        (void)inner_map(r, to, "bind");
    }
    for (char *option = options; option != NULL; option = options) {
        options = cut_at(option, ',');
        if (is_among(option, "ro rw")) {
            cmp_put_text(r, to, "read_only", option[1] == 'o' ? "true" : "false");
        } else if (is_among(option, "z Z")) {
            cmp_put_text(r, inner_map(r, to, "bind"), "selinux", option);
        } else if (is_among(option, "shared rshared slave rslave private rprivate")) {
            cmp_put_text(r, inner_map(r, to, "bind"), "propagation", option);
        } else if (is_among(option, "cached delegated consistent")) {
            cmp_put_text(r, to, "consistency", option);
        } else if (strcmp(option, "nocopy") == 0) {
            cmp_put_text(r, inner_map(r, to, "volume"), "nocopy", "true");
        } else if (strcasecmp(option, "roz") == 0 || strcasecmp(option, "rwz") == 0) {
            cmp_needless(r, option); /* Compose ignores both, so the mount is writable */
        } else if (strchr(option, '/') == NULL) {
            cmp_warn(r, to,
                     "'%s' is not a volume option, and has no effect, as under Compose. "
                     "Separate options with commas, as in :ro,z.",
                     option);
        } else {
            cmp_error(r, to, "'%s' is not a volume option. Write SOURCE:TARGET:ro.",
                      option);
        }
    }
}

/* Return the map that a scalar stands for, or NULL if the row has no short form. */
static struct cmp_node *
long_form(struct cmp_run *r, const struct cmp_key *row, const struct cmp_node *n)
{
    static const char *const only_members[][2] = {
        {"include", "path"},
        {CMP_SERVICE "build", "context"},
        {CMP_SERVICE "build.secrets", "source"},
        {CMP_SERVICE "env_file", "path"},
        {CMP_SERVICE "extends", "service"},
        {CMP_SERVICE "secrets", "source"},
        {CMP_SERVICE "configs", "source"},
        {CMP_SERVICE "ulimits.*", "soft"},
        {CMP_SERVICE "ulimits.*", "hard"},
    };
    struct cmp_node *map = cmp_new(r, CLI_NODE_MAP, n);
    for (size_t i = 0; i < MU_COUNT_OF(only_members); i++) {
        if (is_row(row, only_members[i][0])) {
            cmp_put_text(r, map, only_members[i][1], n->text);
        }
    }
    if (is_row(row, CMP_SERVICE "volumes")) {
        fill_short_volume(r, n->text, map);
        return map;
    }
    if (is_row(row, CMP_SERVICE "devices")) {
        char *source = mu_arena_strdup(&r->arena, n->text);
        char *target = cut_at(source, ':'), *permissions = cut_at(target, ':');
        cmp_put_text(r, map, "source", source);
        cmp_put_text(r, map, "target", target != NULL ? target : source);
        cmp_put_text(r, map, "permissions", permissions != NULL ? permissions : "rwm");
    }
    return map->count > 0 ? map : NULL;
}

/* ---- scalars ---- */

/* Rewrite the scalar's text. Returns NULL, or what the value must be. */
static const char *
settle_scalar(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n)
{
    int64_t whole = 0;
    double number;
    unsigned mode;
    if (row->form == CMP_TEXT) {
        return row->effect != CMP_TAKEN || row->text == NULL ||
                       is_among(n->text, row->text)
                   ? NULL
                   : mu_arena_printf(&r->arena, "one of these: %s", row->text);
    }
    if (row->form == CMP_FLAG) {
        const char *flag = cmp_boolean_text(n->text);
        n->text = flag != NULL ? flag : n->text;
        return flag != NULL ? NULL : "true or false";
    }
    if (row->form == CMP_NUMBER) {
        return mu_parse_double(n->text, &number, NULL) == 0 && number >= 0 &&
                       number <= 1e6
                   ? NULL
                   : "a number such as 0.5";
    }
    if (row->form == CMP_MODE) {
        if (!cmp_parse_mode(n->text, n->is_quoted, &mode)) {
            return "an octal mode such as 0440";
        }
        n->text = mu_arena_printf(&r->arena, "%04o", mode);
        return NULL;
    }
    if (row->form == CMP_WHOLE && (mu_parse_i64(n->text, &whole, NULL) < 0 ||
                                   whole < INT32_MIN || whole > INT64_C(1) << 53)) {
        return "a whole number";
    }
    if (row->form == CMP_BYTES && !cmp_parse_bytes(n->text, &whole)) {
        return "a size such as 512m or 2g";
    }
    if (row->form == CMP_DURATION && !cmp_parse_duration(n->text, &whole)) {
        return "a duration with units, such as 30s or 1m30s";
    }
    n->text = mu_arena_printf(&r->arena, "%" PRId64, whole);
    return NULL;
}

/* ---- lists and maps ---- */

static bool has_only_scalars(const struct cmp_node *n)
{
    CMP_EACH(child, n)
    {
        if (child->kind != CLI_NODE_SCALAR) {
            return false;
        }
    }
    return true;
}

static void wrap_in_list(struct cmp_run *r, struct cmp_node *n)
{
    struct cmp_node *list = cmp_new(r, CLI_NODE_LIST, n), *only = cmp_copy(r, n);
    only->key = NULL;
    only->overrides = false;
    cmp_append(list, only);
    cmp_become(n, list);
}

static const char *
settle_texts(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n)
{
    if (n->kind == CLI_NODE_SCALAR && row->form == CMP_WORDS) {
        cmp_become(n, cmp_split_words(r, n));
    } else if (n->kind == CLI_NODE_SCALAR) {
        wrap_in_list(r, n);
        if (row->form == CMP_TEST) {
            struct cmp_node *line = cmp_copy(r, n->first);
            n->first->text = "CMD-SHELL";
            cmp_append(n, line);
        }
    }
    if (n->kind != CLI_NODE_LIST || !has_only_scalars(n)) {
        return "a string or a list of strings. Put a string with ': ' in quotes";
    }
    if (row->form == CMP_TEST && n->count > 0 && strcmp(n->first->text, "NONE") != 0 &&
        (n->count == 1 || !is_among(n->first->text, "CMD CMD-SHELL"))) {
        return "a line for a shell, [CMD, PROGRAM, ...], [CMD-SHELL, LINE] or [NONE]";
    }
    return NULL;
}

/* Turn a list of NAME or NAME=VALUE into a map. */
static void list_to_map(struct cmp_run *r, struct cmp_node *n, bool has_values)
{
    struct cmp_node *map = cmp_new(r, CLI_NODE_MAP, n);
    CMP_EACH(child, n)
    {
        char *key = mu_arena_strdup(&r->arena, child->text);
        const char *value = has_values ? cut_at(key, '=') : NULL;
        struct cmp_node *member =
            cmp_new(r, value != NULL ? CLI_NODE_SCALAR : CLI_NODE_NULL, child);
        member->text = value != NULL ? value : "";
        cmp_put(map, key, member);
    }
    cmp_become(n, map);
}

static const char *settle_pairs(struct cmp_run *r, struct cmp_node *n)
{
    if (n->kind == CLI_NODE_LIST && has_only_scalars(n)) {
        list_to_map(r, n, true);
    }
    if (n->kind != CLI_NODE_MAP) {
        return "a map, or a list of KEY=VALUE. Put an element with ': ' in quotes";
    }
    CMP_EACH(child, n)
    {
        if (child->kind > CLI_NODE_SCALAR && !child->resets) {
            cmp_error(r, child, "The value of '%s' must be a string. Put it in quotes.",
                      child->key);
        }
    }
    return NULL;
}

static const char *settle_hosts(struct cmp_run *r, struct cmp_node *n)
{
    struct cmp_node *list = cmp_new(r, CLI_NODE_LIST, n);
    CMP_EACH(host, n)
    {
        if (host->kind == CLI_NODE_SCALAR) {
            wrap_in_list(r, host);
        }
        CMP_EACH(given, host)
        {
            if (host->key == NULL && awaits_variable(r, given)) {
                cmp_append(list, cmp_copy(r, given));
                continue;
            }
            char *name =
                mu_arena_strdup(&r->arena, host->key != NULL ? host->key : given->text);
            char *address = host->key != NULL
                                ? mu_arena_strdup(&r->arena, given->text)
                                : cut_at(name, strchr(name, '=') != NULL ? '=' : ':');
            if (address == NULL || address[0] == '\0' || cmp_is_full(r)) {
                return "a list of HOST=ADDRESS";
            }
            (void)cut_at(address, ']');
            struct cmp_node *entry = cmp_new(r, CLI_NODE_SCALAR, given);
            entry->text =
                mu_arena_printf(&r->arena, "%s:%s", name, address + (address[0] == '['));
            cmp_append(list, entry);
        }
    }
    bool was_scalar = n->kind == CLI_NODE_SCALAR;
    cmp_become(n, list);
    return was_scalar ? "a list of HOST=ADDRESS" : NULL;
}

static void
refuse_unknown_key(struct cmp_run *r, const struct cmp_key *row, const struct cmp_node *n)
{
    MU_VEC(const char *) names = {0};
    for (size_t i = 0; i < cmp_key_count; i++) {
        const char *name = cmp_key_below(&cmp_keys[i], row);
        if (name != NULL) {
            MU_VEC_PUSH(&names, name);
        }
    }
    const char *nearest = nearest_name(n->key, names.v, names.count);
    MU_VEC_RELEASE(&names);
    if (strcmp(n->key, "x-muster") == 0) {
        cmp_error(r, n,
                  "'x-muster' belongs directly in a service or a top-level volume.");
    } else if (nearest != NULL) {
        cmp_error(r, n, "Compose has no key '%s' here. Did you mean '%s'?", n->key,
                  nearest);
    } else {
        cmp_error(r, n,
                  "Compose has no key '%s' here. Check its indentation, or begin a key "
                  "of your own with 'x-'.",
                  n->key);
    }
}

static void
settle_value(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n);

/* The old form "external: {name: NAME}". */
static void lift_external_name(struct cmp_run *r, struct cmp_node *n)
{
    const char *name = cmp_text(n, "external.name", NULL);
    if (name != NULL) {
        cmp_put_text(r, n, "name", name);
        cmp_put_text(r, n, "external", "true");
    }
}

static const char *
settle_map(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n)
{
    const struct cmp_node *longer =
        n->kind == CLI_NODE_SCALAR && row != NULL ? long_form(r, row, n) : NULL;
    if (longer != NULL) {
        cmp_become(n, longer);
    }
    if (n->kind != CLI_NODE_MAP) {
        return "a map";
    }
    if (row != NULL && cmp_key_find(row, "external") != NULL && row->form == CMP_MAP) {
        lift_external_name(r, n);
    }
    CMP_EACH(child, n)
    {
        const struct cmp_key *below = cmp_key_find(row, child->key);
        bool is_extension =
            cmp_begins(child->key, "x-") && strcmp(child->key, "x-muster") != 0;
        if (below != NULL) {
            settle_value(r, below, child);
        } else if (is_extension) {
            cmp_remove(n, child);
        } else {
            refuse_unknown_key(r, row, child);
        }
    }
    return NULL;
}

static const char *
settle_entries(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n)
{
    if (n->kind == CLI_NODE_SCALAR && is_row(row, CMP_SERVICE "env_file")) {
        wrap_in_list(r, n);
    }
    if (n->kind != CLI_NODE_LIST) {
        return "a list, with '- ' before each element";
    }
    struct cmp_node *list = cmp_new(r, CLI_NODE_LIST, n);
    CMP_EACH(child, n)
    {
        if (child->kind == CLI_NODE_SCALAR && is_row(row, CMP_SERVICE "ports") &&
            !awaits_variable(r, child)) {
            add_short_ports(r, child, list);
        } else {
            cmp_append(list, cmp_copy(r, child));
        }
        if (list->count > CMP_MEMBERS_MAX || cmp_is_full(r)) {
            return "a list of at most 2000 entries";
        }
    }
    cmp_become(n, list);
    CMP_EACH(entry, n)
    {
        bool stays_short =
            awaits_variable(r, entry) && !is_row(row, CMP_SERVICE "env_file");
        if (!stays_short && settle_map(r, row, entry) != NULL) {
            return "a list of maps or of their short forms";
        }
    }
    return NULL;
}

/* Whether the long form of a scalar is the same for each value of its variables. */
static bool splits_without_variables(const struct cmp_key *row)
{
    return row->form == CMP_MAP || row->form == CMP_ENTRIES || row->form == CMP_TEXTS ||
           row->form == CMP_TEST;
}

static void settle_value(struct cmp_run *r, const struct cmp_key *row, struct cmp_node *n)
{
    const char *wanted = NULL;
    if (n->kind == CLI_NODE_NULL && row->path[strlen(row->path) - 1] == '*') {
        n->kind = CLI_NODE_MAP; /* a name without settings */
    }
    if (n->resets) {
        cmp_become(n, cmp_new(r, CLI_NODE_NULL, n));
    }
    if (n->kind == CLI_NODE_NULL ||
        (awaits_variable(r, n) && !splits_without_variables(row))) {
        return;
    }
    if (is_row(row, CMP_SERVICE "x-muster") || is_row(row, "volumes.*.x-muster")) {
        cmp_booleans_settle(n);
    }
    switch (row->form) {
    case CMP_TEXT:
    case CMP_FLAG:
    case CMP_WHOLE:
    case CMP_NUMBER:
    case CMP_MODE:
    case CMP_BYTES:
    case CMP_DURATION:
        wanted = n->kind == CLI_NODE_SCALAR ? settle_scalar(r, row, n) : "a single value";
        break;
    case CMP_TEXTS:
    case CMP_WORDS:
    case CMP_TEST:
        wanted = settle_texts(r, row, n);
        break;
    case CMP_PAIRS:
        wanted = settle_pairs(r, n);
        break;
    case CMP_HOSTS:
        wanted = settle_hosts(r, n);
        break;
    case CMP_NAMED:
        if (n->kind == CLI_NODE_LIST && has_only_scalars(n)) {
            list_to_map(r, n, false);
        }
        wanted = settle_map(r, row, n);
        break;
    case CMP_MAP:
        wanted = settle_map(r, row, n);
        break;
    case CMP_ENTRIES:
        wanted = settle_entries(r, row, n);
        break;
    case CMP_ANY:
        break;
    }
    if (wanted != NULL) {
        cmp_error(r, n, "'%s' must be %s.", n->key, wanted);
    }
}

void cmp_forms_settle(struct cmp_run *r, struct cmp_node *root)
{
    if (settle_map(r, NULL, root) != NULL) {
        cmp_error(r, root, "A Compose file is a map with the key 'services'.");
    }
}

/* ---- judging ---- */

/* Such as `driver_opts: {}` and `ipam: {driver: default}`. */
static bool asks_for_nothing(const struct cmp_node *n)
{
    CMP_EACH(member, n)
    {
        if (member != cmp_member(n, "driver") || !cmp_is(n, "driver", "default")) {
            return false;
        }
    }
    return n->kind != CLI_NODE_SCALAR;
}

static void
judge_map(struct cmp_run *r, const struct cmp_key *row, const struct cmp_node *map)
{
    CMP_EACH(n, map)
    {
        const struct cmp_key *own = cmp_key_find(row, n->key);
        bool is_off = own->form == CMP_FLAG && n->text[0] == 'f';
        if (n->kind == CLI_NODE_NULL || (is_off && !cmp_value_is_needless(own, "true"))) {
            continue;
        }
        if (own->effect == CMP_NOTED ||
            (own->effect == CMP_WARNED && asks_for_nothing(n))) {
            cmp_needless(r, key_label(own));
        } else if (cmp_value_is_needless(own, n->text)) {
            cmp_needless(r, mu_arena_printf(&r->arena, "%s: %s", n->key, n->text));
        } else if (own->effect == CMP_WARNED) {
            cmp_warn(r, n, "'%s' has no effect. %s", key_label(own), own->text);
        } else if (own->effect == CMP_REFUSED) {
            cmp_error(r, n, "Muster cannot do '%s'. %s", key_label(own), own->text);
        } else if (own->form == CMP_MAP || own->form == CMP_NAMED) {
            judge_map(r, own, n);
        } else if (own->form == CMP_ENTRIES) {
            CMP_EACH(entry, n)
            {
                judge_map(r, own, entry);
            }
        }
    }
}

void cmp_forms_judge(struct cmp_run *r, const struct cmp_node *root)
{
    judge_map(r, NULL, root);
}

/* ---- merging ---- */

static bool agree_in(const struct cmp_node *a,
                     const struct cmp_node *b,
                     const char *key,
                     const char *usual)
{
    return strcmp(cmp_text(a, key, usual), cmp_text(b, key, usual)) == 0;
}

/* Whether a later element of a list takes the place of an earlier one. */
static bool is_same_element(const struct cmp_key *row,
                            const struct cmp_node *a,
                            const struct cmp_node *b)
{
    if (row == NULL || a->kind != CLI_NODE_MAP) {
        return row != NULL && strcmp(a->text, b->text) == 0;
    }
    if (is_row(row, CMP_SERVICE "ports")) {
        return agree_in(a, b, "target", "") && agree_in(a, b, "published", "") &&
               agree_in(a, b, "protocol", "tcp") && agree_in(a, b, "host_ip", "0.0.0.0");
    }
    const char *place =
        cmp_text(a, "target", cmp_text(a, "source", cmp_text(a, "path", NULL)));
    return place != NULL &&
           strcmp(place, cmp_text(b, "target",
                                  cmp_text(b, "source", cmp_text(b, "path", "")))) == 0;
}

static void merge_lists(struct cmp_run *r,
                        const struct cmp_key *row,
                        struct cmp_node *base,
                        const struct cmp_node *over)
{
    CMP_EACH(n, over)
    {
        struct cmp_node *copy = cmp_copy(r, n), *same = base->first;
        while (same != NULL && !is_same_element(row, same, n)) {
            same = same->next;
        }
        if (same != NULL) {
            cmp_become(same, copy);
        } else if (base->count < CMP_MEMBERS_MAX) {
            cmp_append(base, copy);
        } else {
            cmp_error(r, over, "'%s' has more than %d entries.", over->key,
                      CMP_MEMBERS_MAX);
            return;
        }
    }
}

static void merge_maps(struct cmp_run *r,
                       const struct cmp_key *row,
                       bool has_rows,
                       struct cmp_node *base,
                       const struct cmp_node *over)
{
    CMP_EACH(n, over)
    {
        const struct cmp_key *own = has_rows ? cmp_key_find(row, n->key) : NULL;
        own = own != NULL && own->form != CMP_ANY ? own : NULL;
        struct cmp_node *old = cmp_member(base, n->key);
        bool is_command =
            own != NULL && (own->form == CMP_WORDS || own->form == CMP_TEST);
        if (n->resets) {
            cmp_remove(base, old);
            continue;
        }
        if (n->kind == CLI_NODE_NULL && old != NULL && has_rows && !is_command &&
            !n->overrides) {
            continue;
        }
        if (old == NULL || old->kind != n->kind || n->kind <= CLI_NODE_SCALAR ||
            n->overrides || is_command) {
            /* The new node gets its children below, where their tags count. */
            struct cmp_node *fresh = MU_ARENA_NEW(&r->arena, struct cmp_node);
            *fresh = *n;
            r->counted_bytes += strlen(n->text) + strlen(n->key);
            fresh->first = fresh->last = NULL;
            fresh->count = 0;
            cmp_put(base, n->key, fresh);
            old = fresh;
        }
        if (base->count > CMP_MEMBERS_MAX) {
            cmp_error(r, n, "This map has more than %d keys.", CMP_MEMBERS_MAX);
            return;
        }
        if (n->kind == CLI_NODE_MAP) {
            merge_maps(r, own, own != NULL && own->form != CMP_PAIRS, old, n);
        } else {
            merge_lists(r, is_command ? NULL : own, old, n);
        }
    }
}

void cmp_forms_merge(struct cmp_run *r,
                     const struct cmp_key *row,
                     struct cmp_node *base,
                     const struct cmp_node *over)
{
    merge_maps(r, row, true, base, over);
}
