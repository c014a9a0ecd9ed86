/* See command_json.h. Members with the value 0, false or NULL are left out. */
#include "codec/command_json.h"

#include "base/alloc.h"

/* The members are those of CommandInfo in Mesos. */
void command_encode(struct mu_jw *w, const struct mu_command *c)
{
    mu_jw_object_begin(w);
    /* The value can be empty, so has_value decides whether the command has a value. */
    if (c->has_value) {
        mu_jw_kv_string(w, "value", c->value);
    }
    mu_jw_opt_true(w, "shell", c->shell);
    if (c->args.count > 0) {
        mu_jw_key(w, "args");
        mu_strings_encode(w, &c->args);
    }
    if (c->env.count > 0) {
        mu_jw_key(w, "env");
        mu_pairs_encode(w, &c->env);
    }
    if (c->uris.count > 0) {
        mu_jw_key(w, "uris");
        mu_uris_encode(w, &c->uris);
    }
    mu_jw_opt_text(w, "user", c->user);
    mu_jw_object_end(w);
}

void command_decode_without_env(struct mu_jr *r,
                                const struct mu_jv *o,
                                struct mu_command *c)
{
    c->value = mu_jr_strdup(r, o, "value");
    /* command_encode() writes this member if and only if has_value is set, even for an
     * empty value. */
    c->has_value = c->value != NULL;
    c->shell = mu_jr_bool(r, o, "shell");
    mu_strings_decode(r, o, "args", &c->args);
    mu_uris_decode(r, o, "uris", &c->uris);
    c->user = mu_jr_strdup(r, o, "user");
}

void command_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_command *c)
{
    command_decode_without_env(r, o, c);
    mu_pairs_decode(r, o, "env", &c->env);
}

static void port_mappings_encode(struct mu_jw *w, const struct mu_port_mappings *p)
{
    mu_jw_array_begin(w);
    for (size_t i = 0; i < p->count; i++) {
        mu_jw_object_begin(w);
        mu_jw_kv_int(w, "host", p->v[i].host_port);
        mu_jw_kv_int(w, "cont", p->v[i].container_port);
        mu_jw_opt_string(w, "proto", p->v[i].protocol);
        mu_jw_object_end(w);
    }
    mu_jw_array_end(w);
}

static void port_mappings_decode(struct mu_jr *r,
                                 const struct mu_jv *o,
                                 const char *key,
                                 struct mu_port_mappings *out)
{
    const struct mu_jv *list = mu_jr_objects(r, o, key);
    size_t n = mu_jv_count(list);
    if (n == 0) {
        return;
    }
    /* mu_jr_load() has limited the size of the JSON text, which also limits this
     * allocation. */
    out->v = mu_xcalloc(n, sizeof(*out->v));
    /* Port mappings own no memory. So the list can be released even if some entries are
     * not filled in. */
    out->count = out->cap = n;
    struct mu_port_mapping *x = out->v;
    mu_jv_foreach(e, list)
    {
        x->host_port = (uint16_t)mu_jr_uint(r, e, "host", UINT16_MAX);
        x->container_port = (uint16_t)mu_jr_uint(r, e, "cont", UINT16_MAX);
        mu_jr_text(r, e, "proto", x->protocol, sizeof(x->protocol));
        x++;
    }
}

void container_encode(struct mu_jw *w, const struct mu_container_info *c)
{
    mu_jw_object_begin(w);
    mu_jw_kv_int(w, "type", c->type);
    mu_jw_opt_text(w, "image", c->image);
    mu_jw_opt_uint(w, "net", c->network);
    /* Networks of Docker containers have a name only in the mode USER. */
    mu_jw_opt_text(w, "net_name", c->network_name);
    mu_jw_opt_text(w, "hostname", c->hostname);
    mu_jw_opt_true(w, "privileged", c->privileged);
    mu_jw_opt_true(w, "pull", c->force_pull);
    if (c->ports.count > 0) {
        mu_jw_key(w, "ports");
        port_mappings_encode(w, &c->ports);
    }
    if (c->parameters.count > 0) {
        mu_jw_key(w, "params");
        mu_pairs_encode(w, &c->parameters);
    }
    if (c->volumes.count > 0) {
        mu_jw_key(w, "volumes");
        mu_volumes_encode(w, &c->volumes);
    }
    mu_jw_object_end(w);
}

void container_decode(struct mu_jr *r, const struct mu_jv *o, struct mu_container_info *c)
{
    /* Refuse numbers above the last value of each enum, so that no `switch` sees an
     * unknown value. */
    c->type = (uint32_t)mu_jr_uint(r, o, "type", MU_CONTAINER_MESOS);
    c->image = mu_jr_strdup(r, o, "image");
    c->network = (uint32_t)mu_jr_uint(r, o, "net", MU_NETWORK_USER);
    c->network_name = mu_jr_strdup(r, o, "net_name");
    c->hostname = mu_jr_strdup(r, o, "hostname");
    c->privileged = mu_jr_bool(r, o, "privileged");
    c->force_pull = mu_jr_bool(r, o, "pull");
    port_mappings_decode(r, o, "ports", &c->ports);
    mu_pairs_decode(r, o, "params", &c->parameters);
    mu_volumes_decode(r, o, "volumes", &c->volumes);
}
