#include "codec_confine.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "capabilities.h"
#include "kit/alloc.h"

/* ---- capabilities ---- */

int nat_codec_capabilities(const char *json, uint64_t *out, struct mu_error *err)
{
    json_error_t where;
    json_t *root = json_loads(json, JSON_REJECT_DUPLICATES, &where);
    json_t *list = json_object_get(root, "capabilities");
    uint64_t set = 0;
    int rc = 0;
    if (root == NULL) {
        rc = mu_fail(err, MU_E_INVALID, "no JSON: %s", where.text);
    } else if (!json_is_array(list)) {
        rc = mu_fail(err, MU_E_INVALID,
                     "not of the form {\"capabilities\": [\"NET_RAW\"]}");
    }
    for (size_t i = 0; rc == 0 && i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));
        if (name == NULL || !nat_capability_add(name, &set)) {
            rc = mu_fail(err, MU_E_INVALID, "'%s' is not a capability",
                         name != NULL ? name : "(not a text)");
        }
    }
    json_decref(root);
    if (rc == 0) {
        *out = set;
    }
    return rc;
}

/* ---- profiles ---- */

static void condition_release(struct nat_profile_condition *c)
{
    mu_strings_release(&c->capabilities);
    mu_strings_release(&c->arches);
    free(c->min_kernel);
}

void nat_profile_release(struct nat_profile *p)
{
    for (size_t i = 0; i < p->rule_count; i++) {
        struct nat_profile_rule *r = &p->rules[i];
        mu_strings_release(&r->names);
        free(r->action);
        condition_release(&r->includes);
        condition_release(&r->excludes);
    }
    free(p->rules);
    free(p->default_action);
    mu_strings_release(&p->arches);
    *p = (struct nat_profile){0};
}

/* Append the strings of the JSON array o[key] to `out`. A missing array is no error. */
static int
read_texts(const json_t *o, const char *key, struct mu_strings *out, struct mu_error *err)
{
    const json_t *list = json_object_get(o, key);
    if (list != NULL && !json_is_array(list) && !json_is_null(list)) {
        return mu_fail(err, MU_E_INVALID, "'%s' is not a list", key);
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = json_string_value(json_array_get(list, i));
        if (text == NULL) {
            return mu_fail(err, MU_E_INVALID, "'%s' must contain only strings", key);
        }
        mu_strings_add(out, text);
    }
    return 0;
}

static int read_condition(const json_t *rule,
                          const char *key,
                          struct nat_profile_condition *out,
                          struct mu_error *err)
{
    const json_t *o = json_object_get(rule, key);
    int rc = read_texts(o, "caps", &out->capabilities, err);
    if (rc == 0) {
        rc = read_texts(o, "arches", &out->arches, err);
    }
    out->min_kernel = plug_strdup(json_string_value(json_object_get(o, "minKernel")));
    return rc;
}

/* Returns false unless o[key] is a valid errno value (1 to 4095). */
static bool read_errno(const json_t *o, const char *key, uint16_t *out)
{
    json_int_t value = json_integer_value(json_object_get(o, key));
    *out = value > 0 && value < 4096 ? (uint16_t)value : 0;
    return *out != 0;
}

static int
read_args(const json_t *rule, struct nat_profile_rule *out, struct mu_error *err)
{
    const json_t *args = json_object_get(rule, "args");
    if (json_array_size(args) > NAT_PROFILE_ARGS) {
        return mu_fail(err, MU_E_INVALID, "a rule has more than %d 'args'",
                       NAT_PROFILE_ARGS);
    }
    for (size_t i = 0; i < json_array_size(args); i++) {
        const json_t *arg = json_array_get(args, i);
        json_int_t index = json_integer_value(json_object_get(arg, "index"));
        const char *op = json_string_value(json_object_get(arg, "op"));
        if (index < 0 || index >= NAT_PROFILE_ARGS || op == NULL) {
            return mu_fail(err, MU_E_INVALID,
                           "'args' needs an 'index' below 6 and an 'op'");
        }
        out->args[out->arg_count++] = (struct nat_profile_arg){
            .index = (unsigned)index,
            .op = op, /* replaced by a constant in read_rule() */
            .value = (uint64_t)json_integer_value(json_object_get(arg, "value")),
            .value_two = (uint64_t)json_integer_value(json_object_get(arg, "valueTwo")),
        };
    }
    return 0;
}

/* The JSON is freed before the profile is used, so replace each operator's pointer into
 * the JSON with a pointer to a constant string. */
static int keep_operators(struct nat_profile_rule *r, struct mu_error *err)
{
    static const char *const known[] = {
        "SCMP_CMP_NE", "SCMP_CMP_LT", "SCMP_CMP_LE",        "SCMP_CMP_EQ",
        "SCMP_CMP_GE", "SCMP_CMP_GT", "SCMP_CMP_MASKED_EQ",
    };
    for (size_t i = 0; i < r->arg_count; i++) {
        const char *op = r->args[i].op;
        r->args[i].op = NULL;
        for (size_t k = 0; k < PLUG_COUNT_OF(known); k++) {
            r->args[i].op = strcmp(op, known[k]) == 0 ? known[k] : r->args[i].op;
        }
        if (r->args[i].op == NULL) {
            return mu_fail(err, MU_E_INVALID, "'%s' is not a comparison operator", op);
        }
    }
    return 0;
}

static int read_rule(const json_t *o, struct nat_profile_rule *out, struct mu_error *err)
{
    const char *name = json_string_value(json_object_get(o, "name"));
    out->action = plug_strdup(json_string_value(json_object_get(o, "action")));
    out->has_errno = read_errno(o, "errnoRet", &out->errno_value);
    if (name != NULL) { /* the older form */
        mu_strings_add(&out->names, name);
    }
    int rc = read_texts(o, "names", &out->names, err);
    if (rc == 0 && (out->action == NULL || out->names.count == 0)) {
        rc = mu_fail(err, MU_E_INVALID, "a rule needs 'names' and an 'action'");
    }
    if (rc == 0) {
        rc = read_args(o, out, err);
    }
    if (rc == 0) {
        rc = keep_operators(out, err);
    }
    if (rc == 0) {
        rc = read_condition(o, "includes", &out->includes, err);
    }
    return rc == 0 ? read_condition(o, "excludes", &out->excludes, err) : rc;
}

/* Return true if both names mean the same architecture, such as "SCMP_ARCH_X86_64" and
 * "x86_64". */
static bool is_machine(const char *arch, const char *machine)
{
    if (arch == NULL || strncmp(arch, "SCMP_ARCH_", 10) != 0) {
        return false;
    }
    arch += 10;
    while (*arch != '\0' && tolower((unsigned char)*arch) == *machine) {
        arch++;
        machine++;
    }
    return *arch == '\0' && *machine == '\0';
}

static int read_arches(const json_t *root,
                       const char *machine,
                       struct nat_profile *out,
                       struct mu_error *err)
{
    const json_t *map = json_object_get(root, "archMap");
    int rc = read_texts(root, "architectures", &out->arches, err);
    for (size_t i = 0; rc == 0 && i < json_array_size(map); i++) {
        const json_t *entry = json_array_get(map, i);
        if (is_machine(json_string_value(json_object_get(entry, "architecture")),
                       machine)) {
            rc = read_texts(entry, "subArchitectures", &out->arches, err);
        }
    }
    return rc;
}

static int read_profile(const json_t *root,
                        const char *machine,
                        struct nat_profile *out,
                        struct mu_error *err)
{
    const json_t *rules = json_object_get(root, "syscalls");
    size_t count = json_array_size(rules);
    out->default_action =
        plug_strdup(json_string_value(json_object_get(root, "defaultAction")));
    out->has_default_errno = read_errno(root, "defaultErrnoRet", &out->default_errno);
    if (out->default_action == NULL || (rules != NULL && !json_is_array(rules))) {
        return mu_fail(err, MU_E_INVALID,
                       "a profile needs a 'defaultAction' and a list of 'syscalls'");
    }
    int rc = read_arches(root, machine, out, err);
    out->rules = plug_alloc_array(count, sizeof(*out->rules));
    for (size_t i = 0; rc == 0 && i < count; i++) {
        out->rule_count++; /* so that an invalid rule is released, too */
        rc = read_rule(json_array_get(rules, i), &out->rules[i], err);
    }
    return rc;
}

int nat_codec_profile(const char *json,
                      const char *machine,
                      struct nat_profile *out,
                      struct mu_error *err)
{
    json_error_t where;
    json_t *root = json_loads(json, JSON_REJECT_DUPLICATES, &where);
    *out = (struct nat_profile){0};
    int rc = root == NULL
                 ? mu_fail(err, MU_E_INVALID, "line %d: %s", where.line, where.text)
                 : read_profile(root, machine, out, err);
    json_decref(root);
    if (rc < 0) {
        nat_profile_release(out);
    }
    return rc;
}
