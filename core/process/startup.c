/* See startup.h. The texts of the help and of --version are in startup_help.c.
 *
 * Phase 1 parses only the core's flags, to find out which plugins to load. These plugins
 * are then loaded and checked. Phase 2 parses all flags, because by then the flag tables
 * of the plugins are known. The mistakes of all steps are collected, so that one run
 * reports every mistake. */
#include "process/startup.h"

#include <stdlib.h>
#include <string.h>

#include <muster/local_volumes.h>
#include <muster/locked/framework.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/vec.h"
#include "flags/defaults.h"
#include "flags/doubts.h"
#include "flags/flags.h"
#include "flags/passwords.h"
#include "interfaces/app_registry.h"
#include "loader/loader.h"
#include "process/host_names.h"
#include "process/own_machine.h"
#include "process/startup_help.h"
#include "system/default_dir.h"

#define TEXT_MAX (4u * 1024 * 1024)

/* The arguments after the program's name and the subcommand, without --help, --version
 * and --list_plugins. */
struct arguments {
    const char *action; /* the action of `muster log`; NULL: none */
    MU_VEC(const char *) rest;
    struct programs_ask ask;
};

static int
read_arguments(struct startup *s, const struct startup_input *in, struct arguments *a)
{
    int at = 1;
    if (in->argc > 1 && in->argv[1][0] != '-') {
        s->command = options_command_parse(in->argv[1]);
        if (s->command == 0) {
            (void)mu_buf_printf(&s->errors, "no command '%.40s'; see muster --help\n",
                                in->argv[1]);
            return MU_E_INVALID;
        }
        at = 2;
    }
    if (s->command == OPTIONS_LOG && at < in->argc && in->argv[at][0] != '-') {
        a->action = in->argv[at++];
    }
    for (; at < in->argc; at++) {
        if (!programs_read_ask(in->argv[at], &a->ask)) {
            MU_VEC_PUSH(&a->rest, in->argv[at]);
        }
    }
    return 0;
}

static void add_core(struct startup *s)
{
    static const char *const titles[] = {[OPTIONS_MASTER] = "Flags of muster master",
                                         [OPTIONS_AGENT] = "Flags of muster agent",
                                         [OPTIONS_LOCAL] = "Flags of muster local",
                                         [OPTIONS_LOG] = "Flags of muster log",
                                         [OPTIONS_SCHEDULER] =
                                             "Flags of muster scheduler"};
    struct mu_error err;
    s->flags = flags_create();
    flags_set_aliases(s->flags, options_aliases());
    if (s->command != OPTIONS_LOG) { /* Mesos has no such command */
        flags_set_command(s->flags, s->command);
    }
    const struct flags_table t = {.title = titles[s->command], .table = s->core_table};
    int status = flags_add(s->flags, &t, &s->core, &err);
    MU_ASSERT(status == 0); /* this is our own table */
}

static int parse(struct startup *s,
                 const struct startup_input *in,
                 const struct arguments *a,
                 bool known_only,
                 struct mu_buf *errors)
{
    const struct flags_input input = {.argc = (int)a->rest.count,
                                      .argv = a->rest.v,
                                      .envp = in->envp,
                                      .known_only = known_only};
    return flags_parse(s->flags, &input, errors, &s->warnings);
}

static int
open_loader(struct startup *s, const struct startup_input *in, const char *plugin_dir)
{
    MU_VEC(const char *) dirs = {0};
    if (plugin_dir != NULL) {
        MU_VEC_PUSH(&dirs, plugin_dir);
    }
    for (size_t i = 0; i < in->plugin_dir_count; i++) {
        MU_VEC_PUSH(&dirs, in->plugin_dirs[i]);
    }
    const struct loader_config config = {.dirs = dirs.v, .dir_count = dirs.count};
    struct mu_error err;
    s->loader = loader_create(&config, &err);
    MU_VEC_RELEASE(&dirs);
    if (s->loader == NULL) {
        (void)mu_buf_printf(&s->errors, "%s\n", err.text);
        return MU_E_PLUGIN;
    }
    return 0;
}

/* The flags that choose plugins. */
static const char *const flag_of_kind[] = {
    [MU_KIND_ELECTION] = "election",
    [MU_KIND_REGISTRY] = "registry",
    [MU_KIND_CONTAINERIZER] = "containerizers",
    [MU_KIND_API] = "api",
    [MU_KIND_FRAMEWORK] = "frameworks",
    [MU_KIND_EXTENSION] = "extensions",
};

static void put_installed(struct startup *s, uint32_t kind)
{
    struct mu_strings names = {0};
    loader_list(s->loader, kind, &names);
    for (size_t i = 0; i < names.count; i++) {
        (void)mu_buf_printf(&s->errors, "%s%s", i == 0 ? ". Installed: " : ", ",
                            names.v[i]);
        if (kind == MU_KIND_CONTAINERIZER &&
            strcmp(names.v[i], plugin_defaults.native) == 0) {
            (void)mu_buf_printf(&s->errors, ", %s", plugin_defaults.native_alias);
        }
    }
    mu_strings_release(&names);
}

static void refuse_choice(struct startup *s,
                          uint32_t kind,
                          const char *name,
                          bool is_default,
                          const struct mu_error *err)
{
    (void)mu_buf_puts(&s->errors, err->text);
    if (err->code == MU_E_NOT_FOUND) {
        put_installed(s, kind);
    } else if (kind == MU_KIND_EXTENSION && is_default) {
        (void)mu_buf_printf(&s->errors, "; --no-%s starts without this extension", name);
    }
    (void)mu_buf_putc(&s->errors, '\n');
}

static const struct plugin_choice *
find_choice(const struct startup *s, uint32_t kind, const char *name)
{
    for (size_t i = 0; i < s->choice_count; i++) {
        const struct mu_plugin *p = s->choices[i].plugin;
        if (p->kind == kind && strcmp(p->name, name) == 0) {
            return &s->choices[i];
        }
    }
    return NULL;
}

/* Load a plugin. Does nothing if the plugin is already chosen, for example when
 * --registry and --app_registry name the same plugin. On an error, appends a line to
 * s->errors. */
static void choose(struct startup *s, uint32_t kind, const char *name, const char *flag)
{
    if (name == NULL || find_choice(s, kind, name) != NULL) {
        return;
    }
    struct plugin_choice c = {.flag = flag,
                              .is_default = !mu_flags_is_set(s->core, flag)};
    struct mu_error err;
    if (loader_open(s->loader, kind, name, &c.plugin, &err) < 0) {
        refuse_choice(s, kind, name, c.is_default, &err);
    } else {
        s->choices[s->choice_count++] = c;
    }
}

static void choose_all(struct startup *s, const struct options_selection *selection)
{
    for (size_t i = 0; i < selection->framework_count; i++) {
        choose(s, MU_KIND_FRAMEWORK, selection->frameworks[i], "frameworks");
    }
    for (size_t i = 0; i < selection->containerizer_count; i++) {
        choose(s, MU_KIND_CONTAINERIZER, selection->containerizers[i], "containerizers");
    }
    choose(s, MU_KIND_REGISTRY, selection->registry, "registry");
    if (selection->app_registry != selection->registry) {
        choose(s, MU_KIND_REGISTRY, selection->app_registry, "app_registry");
    }
    choose(s, MU_KIND_ELECTION, selection->election, "election");
    for (size_t i = 0; i < selection->api_count; i++) {
        const char *name = selection->apis[i];
        bool is_listed = options_lists(s->core, "api", name);
        choose(s, MU_KIND_API, name, is_listed ? "api" : "mesos_v1");
    }
}

/* ---- extensions ---- */

/* The switch of an extension is a boolean flag with the extension's name. An extension
 * may give that name to a flag of another type, whose value then asks for it too. */
enum switch_state { SWITCH_UNSET, SWITCH_OFF, SWITCH_ON, SWITCH_HAS_VALUE };

static enum switch_state read_switch(uint32_t command,
                                     const char *name,
                                     const struct startup_input *in,
                                     const struct arguments *a)
{
    const struct mu_flag table[] = {{name, MU_FLAG_BOOL, 0, "true", NULL, ""}, {0}};
    const struct flags_input input = {.argc = (int)a->rest.count,
                                      .argv = a->rest.v,
                                      .envp = in->envp,
                                      .known_only = true};
    struct flags *f = flags_create();
    flags_set_command(f, command); /* read the same variables as phase 2 */
    const struct mu_flags *values = NULL;
    MU_AUTO_BUF(ignored, TEXT_MAX); /* phase 2 reports all mistakes */
    enum switch_state state = SWITCH_UNSET;
    if (flags_add(f, &(struct flags_table){.title = name, .table = table}, &values,
                  NULL) == 0) {
        int status = flags_parse(f, &input, &ignored, &ignored);
        if (mu_flags_is_set(values, name)) {
            state = mu_flags_bool(values, name) ? SWITCH_ON : SWITCH_OFF;
        } else if (status < 0) {
            state = SWITCH_HAS_VALUE;
        }
    }
    flags_destroy(f);
    return state;
}

static void leave_out(struct startup *s, const struct mu_plugin *p, const char *reason)
{
    (void)mu_buf_printf(&s->left_out, "%s_%s is not loaded: %s\n",
                        loader_kind_name(p->kind), p->name, reason);
}

/* Only the help opens an extension that is not wanted, so that --no-NAME and
 * --extensions also help against a broken file. */
static void choose_extension(struct startup *s,
                             const char *name,
                             enum switch_state state,
                             uint32_t roles,
                             bool is_help)
{
    bool is_listed = options_lists(s->core, "extensions", name);
    bool is_named = is_listed || state == SWITCH_ON || state == SWITCH_HAS_VALUE;
    bool is_wanted = state != SWITCH_OFF &&
                     (is_named || options_lists(s->core, "extensions", "default"));
    if (is_listed && state == SWITCH_OFF) {
        (void)mu_buf_printf(&s->errors,
                            "--no-%s: --extensions names this plugin; remove it there\n",
                            name);
    }
    const struct mu_plugin *p = NULL;
    struct mu_error err;
    if ((is_wanted || is_help) &&
        loader_open(s->loader, MU_KIND_EXTENSION, name, &p, &err) < 0 && is_wanted) {
        refuse_choice(s, MU_KIND_EXTENSION, name, !is_named, &err);
    }
    bool is_for_others = p != NULL && (p->roles & roles) == 0;
    if (!is_for_others || state == SWITCH_ON) {
        mu_auto_free char *help =
            mu_xasprintf("Load this extension: %s.", p != NULL ? p->summary : name);
        mu_pairs_set(&s->switch_helps, name, help);
    }
    if (is_for_others && is_named) {
        /* This is no error, because a master and an agent may share their flags. */
        leave_out(s, p, "it is for processes with another role");
    }
    if (p != NULL && is_wanted && !is_for_others) {
        s->choices[s->choice_count++] = (struct plugin_choice){
            .plugin = p,
            .flag = is_named && !is_listed ? p->name : "extensions",
            .is_default = !is_named};
    } else if (p != NULL) {
        loader_close(s->loader, p); /* it and its libraries would take memory */
    }
}

static void choose_extensions(struct startup *s,
                              uint32_t roles,
                              const struct startup_input *in,
                              const struct arguments *a)
{
    struct mu_strings installed = {0};
    loader_list(s->loader, MU_KIND_EXTENSION, &installed);
    if (installed.count > RUNTIME_EXTENSIONS_MAX) {
        (void)mu_buf_printf(&s->errors,
                            "%zu extensions are installed, and at most %d may be\n",
                            installed.count, RUNTIME_EXTENSIONS_MAX);
    }
    for (size_t i = 0; i < installed.count && i < RUNTIME_EXTENSIONS_MAX; i++) {
        const char *name = installed.v[i];
        choose_extension(s, name, read_switch(s->command, name, in, a), roles,
                         a->ask.help != NULL);
    }
    const char *const *names = NULL;
    size_t count = mu_flags_list(s->core, "extensions", &names);
    for (size_t i = 0; i < count; i++) {
        bool is_known = strcmp(names[i], "default") == 0;
        for (size_t k = 0; k < installed.count && !is_known; k++) {
            is_known = strcmp(installed.v[k], names[i]) == 0;
        }
        if (!is_known) {
            struct mu_error err;
            (void)mu_fail(&err, MU_E_NOT_FOUND,
                          "--extensions: there is no extension '%.80s'", names[i]);
            refuse_choice(s, MU_KIND_EXTENSION, names[i], false, &err);
        }
    }
    mu_strings_release(&installed);
}

/* ---- needs ---- */

struct offer_search {
    const char *interface;
    struct mu_buf *out;
    bool is_found;
};

static void put_offering_plugin(void *arg, const struct loader_found *found)
{
    struct offer_search *search = arg;
    const struct mu_plugin *p = found->plugin;
    if (p != NULL && loader_offers(p, search->interface)) {
        search->is_found = true;
        (void)mu_buf_printf(search->out,
                            "; %s_%s offers it, but is not loaded (see --%s)",
                            loader_kind_name(p->kind), p->name, flag_of_kind[p->kind]);
    }
}

static void
refuse_lack(struct startup *s, const struct plugin_choice *c, const char *lack)
{
    struct offer_search search = {.interface = lack, .out = &s->errors};
    (void)mu_buf_printf(&s->errors, "--%s: %s_%s needs the interface '%s'", c->flag,
                        loader_kind_name(c->plugin->kind), c->plugin->name, lack);
    loader_scan(s->loader, put_offering_plugin, &search);
    (void)mu_buf_puts(&s->errors,
                      search.is_found ? "\n" : ", which no installed plugin offers\n");
}

/* Leave out or refuse each plugin that lacks an interface. A process cannot do without
 * its back ends and frameworks, so their defaults count as named. */
static void settle_needs(struct startup *s, const struct options_selection *selection)
{
    const struct mu_interface of_core[] = {
        {(selection->roles & MU_ROLE_AGENT) != 0 ? MU_LOCAL_VOLUMES_INTERFACE : "", NULL},
        {selection->framework_count > 0 ? PLUG_APP_REGISTRY_INTERFACE : "", NULL},
        {0}};
    const struct mu_plugin core = {.interfaces = of_core};
    struct loader_candidate all[RUNTIME_PLUGINS_MAX + 1] = {0};
    size_t count = s->choice_count;
    for (size_t i = 0; i <= count; i++) {
        all[i].plugin = i < count ? s->choices[i].plugin : &core;
    }
    loader_find_lacks(all, count + 1, selection->roles);
    s->choice_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct plugin_choice c = s->choices[i];
        if (all[i].lack == NULL) {
            s->choices[s->choice_count++] = c;
        } else if (c.is_default &&
                   (c.plugin->kind == MU_KIND_EXTENSION || strcmp(c.flag, "api") == 0)) {
            mu_auto_free char *reason =
                mu_xasprintf("it needs the interface '%s'", all[i].lack);
            leave_out(s, c.plugin, reason);
            loader_close(s->loader, c.plugin);
        } else {
            refuse_lack(s, &c, all[i].lack);
        }
    }
}

/* ---- phase 1 ---- */

static void add_plugin_flags(struct startup *s, bool has_default_apis)
{
    MU_AUTO_BUF(apis, TEXT_MAX);
    size_t count = s->choice_count;
    s->choice_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct plugin_choice c = s->choices[i];
        const struct mu_plugin *p = c.plugin;
        mu_auto_free char *title = startup_plugin_title(p);
        const struct flags_table t = {
            .title = title, .prefix = p->name, .table = p->flags};
        struct mu_error err;
        if (flags_add(s->flags, &t, &c.values, &err) < 0) {
            refuse_choice(s, p->kind, p->name, c.is_default, &err);
            continue;
        }
        s->choices[s->choice_count++] = c;
        if (p->kind == MU_KIND_API && strcmp(c.flag, "api") == 0) {
            (void)mu_buf_printf(&apis, "%s%s", apis.len > 0 ? "," : "", p->name);
        }
    }
    /* The default of --api shrinks to the plugins that are loaded. */
    int status =
        has_default_apis ? flags_assign(s->flags, "api", mu_buf_str(&apis), NULL) : 0;
    MU_ASSERT(status == 0); /* the flag accepts any list */
}

static void add_switches(struct startup *s)
{
    for (size_t i = 0; i < s->switch_helps.count; i++) {
        const struct mu_pair *h = &s->switch_helps.v[i];
        bool is_loaded = find_choice(s, MU_KIND_EXTENSION, h->key) != NULL;
        s->switches[i] = (struct mu_flag){.name = h->key,
                                          .type = MU_FLAG_BOOL,
                                          .bits = FLAGS_YIELDS | FLAGS_SWITCH,
                                          .default_text = is_loaded ? "true" : "false",
                                          .help = h->value};
    }
    const struct flags_table t = {.title = "Extensions", .table = s->switches};
    struct mu_error err;
    if (s->switch_helps.count > 0 && flags_add(s->flags, &t, NULL, &err) < 0) {
        (void)mu_buf_printf(&s->errors, "an extension's name must suit a flag: %s\n",
                            err.text);
    }
}

/* Find out which plugins to load, and load them. */
static int select_and_load(struct startup *s,
                           const struct startup_input *in,
                           const struct arguments *a)
{
    MU_AUTO_BUF(ignored, TEXT_MAX); /* phase 2 reports the same mistakes */
    add_core(s);
    (void)parse(s, in, a, true, &ignored);
    /* Phase 2 gives the same warnings again. */
    mu_buf_clear(&s->warnings);
    struct options_selection selection;
    (void)options_select(s->command, s->core, &selection, &ignored);
    if (open_loader(s, in, selection.plugin_dir) < 0) {
        return MU_E_PLUGIN;
    }
    choose_all(s, &selection);
    choose_extensions(s, selection.roles, in, a);
    /* A plugin that could not be loaded would look like a missing interface. */
    if (s->errors.len == 0) {
        settle_needs(s, &selection);
    }
    bool has_default_apis = !mu_flags_is_set(s->core, "api");
    flags_destroy(s->flags);
    add_core(s); /* a new parser, to which the plugins' tables are added */
    add_plugin_flags(s, has_default_apis);
    add_switches(s);
    return s->errors.len > 0 ? MU_E_PLUGIN : 0;
}

/* Plugins read ZooKeeper's address from --zk, so store the normalized URL there, even if
 * the user gave it with --master. An invalid URL is left unchanged, and options_resolve
 * reports the mistake. Returns false for such a URL. */
static bool hand_on_zk_url(struct startup *s)
{
    const char *url = mu_flags_string(s->core, plugin_defaults.service.flag);
    if (url == NULL && s->command != OPTIONS_SCHEDULER) {
        url = options_master_url(s->core);
    }
    mu_auto_free char *plain = NULL;
    struct mu_error err;
    if (url != NULL && plugin_defaults.service.normalise(url, &plain, &err) == 0) {
        int status = flags_assign(s->flags, plugin_defaults.service.flag, plain, &err);
        MU_ASSERT(status == 0); /* the flag accepts any text */
    }
    return url == NULL || plain != NULL;
}

/* `muster scheduler` follows the election of the masters at --master, and is a candidate
 * in a second election at --zk. The plugin always reads its address from --zk. So the
 * instance that follows the masters gets a separate set of flags, in which --zk has the
 * value of --master. */
static int choose_master_election(struct startup *s,
                                  const struct startup_input *in,
                                  const struct arguments *a)
{
    const char *name = s->options.plugins.master_election;
    mu_auto_free char *url = NULL;
    struct mu_error err;
    /* A wrong URL has been reported already. */
    if (name == NULL ||
        plugin_defaults.service.normalise(options_master_url(s->core), &url, &err) < 0) {
        return 0;
    }
    struct plugin_choice *choice = &s->choices[s->choice_count];
    int status = loader_open(s->loader, MU_KIND_ELECTION, name, &choice->plugin, &err);
    if (status == 0) {
        const struct flags_table t = {.prefix = name, .table = choice->plugin->flags};
        s->master_flags = flags_create();
        status = flags_add(s->master_flags, &t, &choice->values, &err);
    }
    if (status == 0) {
        const struct flags_input input = {.argc = (int)a->rest.count,
                                          .argv = a->rest.v,
                                          .envp = in->envp,
                                          .known_only = true};
        MU_AUTO_BUF(told, TEXT_MAX); /* discarded: s->flags reports the same mistakes */
        status = flags_parse(s->master_flags, &input, &told, &told);
        if (status < 0) {
            return status;
        }
    }
    if (status == 0) {
        status = flags_assign(s->master_flags, plugin_defaults.service.flag, url, &err);
    }
    if (status < 0) {
        (void)mu_buf_printf(&s->errors, "--master: %s\n", err.text);
        return status;
    }
    choice->flag = "master";
    choice->is_for_masters = true;
    s->choice_count++;
    return 0;
}

/* Let each plugin check its own flags. */
static int check_plugins(struct startup *s)
{
    struct mu_setup setup = {
        .struct_size = sizeof(setup),
        .is_master = (s->options.roles & MU_ROLE_MASTER) != 0,
        .has_work_dir =
            mu_flags_string(s->core, "work_dir") != NULL || s->options.has_default_state,
        .has_shared_election = s->options.plugins.election != NULL,
    };
    for (size_t i = 0; i < s->choice_count; i++) {
        const struct mu_plugin *p = s->choices[i].plugin;
        if (p->kind == MU_KIND_ELECTION && (p->traits & MU_TRAIT_ALONE) != 0) {
            setup.has_shared_election = false;
        }
    }
    int status = 0;
    for (size_t i = 0; i < s->choice_count; i++) {
        const struct plugin_choice *c = &s->choices[i];
        if (!loader_check_flags(c->plugin, c->values, &setup, &s->errors)) {
            status = MU_E_INVALID;
        }
    }
    return status;
}

/* `muster scheduler` needs a plugin that speaks the protocol of its master. */
static int find_dialect(struct startup *s)
{
    for (size_t i = 0; i < s->choice_count && s->dialect == NULL; i++) {
        const struct mu_plugin *p = s->choices[i].plugin;
        s->dialect = p->kind == MU_KIND_API ? plugins_locked_api(p)->dialect : NULL;
    }
    if (s->dialect != NULL || s->command != OPTIONS_SCHEDULER) {
        return 0;
    }
    (void)mu_buf_puts(&s->errors,
                      "muster scheduler speaks to its master through Mesos' v1 API, and "
                      "no plugin for that API is loaded. Start it with --mesos_v1\n");
    return MU_E_PLUGIN;
}

static int check_frameworks(struct startup *s)
{
    int status = 0;
    for (size_t i = 0; i < s->choice_count; i++) {
        const struct plugin_choice *c = &s->choices[i];
        const struct mu_framework_ops *ops =
            c->plugin->kind == MU_KIND_FRAMEWORK ? c->plugin->ops : NULL;
        if (ops != NULL && ops->check_flags != NULL &&
            !ops->check_flags(c->values, &s->errors)) {
            status = MU_E_INVALID;
        }
    }
    return status;
}

static int claim_default_dir(struct startup *s)
{
    struct mu_error err;
    int fd = default_dir_claim(s->options.work_dir, &err);
    if (fd < 0) {
        (void)mu_buf_printf(&s->errors, "%s\n", err.text);
        return fd;
    }
    /* The descriptor stays open until the process exits. Plugins store the master's files
     * only if the flag has a value. */
    return flags_assign(s->flags, "work_dir", s->options.work_dir, NULL);
}

static enum startup_outcome
prepare_run(struct startup *s, const struct startup_input *in, const struct arguments *a)
{
    int loaded = select_and_load(s, in, a);
    if (s->loader == NULL) {
        return STARTUP_REFUSED;
    }
    if (a->ask.help != NULL) {
        startup_help(s->flags, s->command, &s->out);
        /* The help is useful even if a plugin could not be loaded. */
        (void)mu_buf_append(&s->out, mu_buf_str(&s->errors), s->errors.len);
        return STARTUP_PRINTED;
    }
    /* If a plugin could not be loaded, its flags are unknown. In that case, do not report
     * unknown flags. */
    int parsed = parse(s, in, a, loaded < 0, &s->errors);
    flags_doubt(s->flags, &s->warnings);
    options_doubt(s->command, s->core, &s->warnings);
    parsed = check_frameworks(s) < 0 ? MU_E_INVALID : parsed;
    parsed = host_names_check(s->core, &s->errors) < 0 ? MU_E_INVALID : parsed;
    bool is_url_valid = hand_on_zk_url(s);
    int resolved = options_resolve(s->command, s->core, &s->options, &s->errors);
    /* A plugin would report an invalid URL a second time, as a missing one. */
    if (is_url_valid && check_plugins(s) < 0) {
        resolved = MU_E_INVALID;
    }
    resolved = resolved < 0 ? resolved
                            : own_machine_check_flags(s->flags, &s->options, &s->errors);
    resolved = resolved < 0 ? resolved : choose_master_election(s, in, a);
    loaded = loaded < 0 ? loaded : find_dialect(s);
    if (loaded < 0 || parsed < 0) {
        /* These lines may explain a missing interface or an unknown flag. */
        (void)mu_buf_puts(&s->errors, mu_buf_str(&s->left_out));
    }
    if (loaded < 0 || parsed < 0 || resolved < 0) {
        return STARTUP_REFUSED;
    }
    passwords_set_checks(s->flags, s->command, s->core);
    if (s->options.has_default_state && claim_default_dir(s) < 0) {
        return STARTUP_REFUSED;
    }
    return STARTUP_RUN;
}

/* For `muster log`, load one registry plugin. The plugin's flags are not needed, because
 * the plugin is not started. */
static enum startup_outcome
prepare_log(struct startup *s, const struct startup_input *in, const struct arguments *a)
{
    add_core(s);
    if (a->ask.help != NULL) {
        startup_help(s->flags, s->command, &s->out);
        return STARTUP_PRINTED;
    }
    int parsed = parse(s, in, a, false, &s->errors);
    int prepared = log_tool_prepare(a->action, s->core, &s->log, &s->errors);
    if (parsed < 0 || prepared < 0 ||
        open_loader(s, in, mu_flags_string(s->core, "plugin_dir")) < 0) {
        return STARTUP_REFUSED;
    }
    const struct mu_plugin *plugin = NULL;
    struct mu_error err;
    int status = loader_open(s->loader, MU_KIND_REGISTRY, s->log.registry, &plugin, &err);
    if (status == 0) {
        status = log_tool_bind(&s->log, plugin, &err);
    }
    if (status < 0) {
        (void)mu_buf_printf(&s->errors, "%s\n", err.text);
        return STARTUP_REFUSED;
    }
    return STARTUP_LOG;
}

/* Handle --help=all, --help=man, --list_plugins, --version, and a command line without a
 * subcommand. This may load all plugin files. */
static enum startup_outcome prepare_print(struct startup *s,
                                          const struct startup_input *in,
                                          const struct arguments *a)
{
    uint32_t command = s->command;
    /* Any subcommand will do, because all of them have the flag --plugin_dir. */
    s->command = command == 0 ? OPTIONS_LOCAL : command;
    add_core(s);
    MU_AUTO_BUF(ignored, TEXT_MAX);
    (void)parse(s, in, a, true, &ignored);
    if (open_loader(s, in, mu_flags_string(s->core, "plugin_dir")) < 0) {
        return STARTUP_REFUSED;
    }
    if (startup_print(&a->ask, command, s->loader, &s->out, &s->errors)) {
        return STARTUP_PRINTED;
    }
    bool asks = a->ask.help != NULL || a->ask.version || a->ask.list_plugins;
    return asks ? STARTUP_REFUSED : STARTUP_NO_COMMAND;
}

enum startup_outcome startup_prepare(struct startup *s, const struct startup_input *in)
{
    mu_buf_init(&s->out, TEXT_MAX);
    mu_buf_init(&s->errors, TEXT_MAX);
    mu_buf_init(&s->warnings, TEXT_MAX);
    mu_buf_init(&s->left_out, TEXT_MAX);
    s->descriptors_soft = in->descriptors_soft;
    s->descriptors_hard = in->descriptors_hard;
    struct arguments a = {0};
    enum startup_outcome outcome = STARTUP_NO_COMMAND;
    if (read_arguments(s, in, &a) == 0) {
        bool is_run = s->command != 0 && !a.ask.version && !a.ask.list_plugins &&
                      (a.ask.help == NULL || a.ask.help[0] == '\0');
        s->core_table = options_table(s->command == 0 ? OPTIONS_LOCAL : s->command);
        if (!is_run) {
            outcome = prepare_print(s, in, &a);
        } else if (s->command == OPTIONS_LOG) {
            outcome = prepare_log(s, in, &a);
        } else {
            outcome = prepare_run(s, in, &a);
        }
    }
    MU_VEC_RELEASE(&a.rest);
    return outcome;
}

void startup_release(struct startup *s)
{
    options_release(&s->options);
    flags_destroy(s->flags);
    flags_destroy(s->master_flags);
    loader_destroy(s->loader);
    free(s->core_table);
    mu_pairs_release(&s->switch_helps);
    mu_buf_release(&s->left_out);
    mu_buf_release(&s->out);
    mu_buf_release(&s->errors);
    mu_buf_release(&s->warnings);
}
