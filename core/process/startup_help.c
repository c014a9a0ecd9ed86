/* See startup_help.h. */
#include "process/startup_help.h"

#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "base/alloc.h"
#include "flags/flags.h"
#include "flags/flags_help.h"
#include "flags/foreign_flags.h"
#include "flags/options.h"
#include "loader/loader.h"
#include "log/log_tool.h"
#include "process/man_text.h"
#include "process/version.h"

static void put_usage(uint32_t command, struct mu_buf *out)
{
    if (command == OPTIONS_LOG) {
        (void)mu_buf_puts(out, log_tool_usage());
        return;
    }
    (void)mu_buf_printf(out, "Usage: muster %s [--flag=value ...]\n",
                        options_command_name(command));
}

void startup_help(const struct flags *f, uint32_t command, struct mu_buf *out)
{
    put_usage(command, out);
    flags_help_text(f, out);
    (void)mu_buf_puts(out, programs_general_help);
}

char *startup_plugin_title(const struct mu_plugin *p)
{
    return mu_xasprintf("Plugin %s_%s: %s", loader_kind_name(p->kind), p->name,
                        p->summary);
}

/* ---- every plugin ---- */

struct every {
    struct mu_buf *out, *errors;
    bool as_man, all_good;
};

static void refuse(struct every *e, const char *file, const char *why)
{
    (void)mu_buf_printf(e->errors, "%s: %s\n", file, why);
    e->all_good = false;
}

/* Each table gets its own parser, because names of different plugins may collide. */
static void put_table(struct every *e, const struct flags_table *t, const char *file)
{
    struct flags *f = flags_create();
    struct mu_error err;
    if (flags_add(f, t, NULL, &err) < 0) {
        refuse(e, file, err.text);
    } else if (e->as_man) {
        flags_help_man(f, e->out);
    } else {
        flags_help_text(f, e->out);
    }
    flags_destroy(f);
}

static void put_plugin_flags(void *arg, const struct loader_found *found)
{
    struct every *e = arg;
    if (found->plugin == NULL) {
        refuse(e, found->file, found->refusal);
        return;
    }
    const struct mu_plugin *p = found->plugin;
    if (e->as_man && strcmp(p->name, "skeleton") == 0) {
        return; /* the page is made in the build tree, and the skeletons stay there */
    }
    mu_auto_free char *title = startup_plugin_title(p);
    const struct flags_table t = {.title = title, .prefix = p->name, .table = p->flags};
    put_table(e, &t, found->file);
}

/* Print a table of core flags, and free it. */
static void put_core_flags(struct every *e, const char *title, struct mu_flag *table)
{
    put_table(e, &(struct flags_table){.title = title, .table = table}, "muster");
    free(table);
}

static bool put_help_all(uint32_t command, struct loader *loader, struct every *e)
{
    /* Without a subcommand, the command line has printed the overview already. */
    if (command != 0) {
        put_usage(command, e->out);
        put_core_flags(e, "Core flags", options_table(command));
    }
    loader_scan(loader, put_plugin_flags, e);
    return true; /* the help is valid although some files were refused */
}

/* ---- manual page ---- */

/* The manual page shows each flag once, under the exact set of commands that have it. */
static const struct {
    uint32_t commands;
    const char *title;
} groups[] = {
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL | OPTIONS_SCHEDULER,
     "master, agent, local and scheduler"},
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_LOCAL, "master, agent and local"},
    {OPTIONS_MASTER | OPTIONS_AGENT | OPTIONS_SCHEDULER, "master, agent and scheduler"},
    {OPTIONS_MASTER | OPTIONS_LOCAL | OPTIONS_SCHEDULER, "master, local and scheduler"},
    {OPTIONS_MASTER | OPTIONS_LOCAL, "master and local"},
    {OPTIONS_AGENT | OPTIONS_LOCAL, "agent and local"},
    {OPTIONS_MASTER | OPTIONS_SCHEDULER, "master and scheduler"},
    {OPTIONS_MASTER, "master"},
    {OPTIONS_AGENT, "agent"},
    {OPTIONS_LOCAL, "local"},
    {OPTIONS_SCHEDULER, "scheduler"},
    {OPTIONS_LOG, "log"},
};

static void put_foreign_flags(bool refused, struct mu_buf *out)
{
    const char *separator = "";
    for (const struct foreign_flag *f = foreign_table(); f->name != NULL; f++) {
        bool is_refused = f->effect == FOREIGN_GUARD;
        /* FOREIGN_PLUGIN flags work when their plugin is loaded, so they belong to
         * neither list. */
        if (is_refused == refused && f->effect != FOREIGN_PLUGIN) {
            (void)mu_buf_printf(out, "%s\\-\\-%s", separator, f->name);
            separator = ",\n";
        }
    }
    (void)mu_buf_puts(out, "\n");
}

static bool put_man(struct loader *loader, struct every *e)
{
    (void)mu_buf_printf(e->out, ".TH MUSTER 8 \"\" \"muster %s\" \"\"\n%s",
                        MUSTER_VERSION, MAN_HEAD);
    e->as_man = true;
    for (size_t i = 0; i < MU_COUNT_OF(groups); i++) {
        put_core_flags(e, groups[i].title, options_table_of_exactly(groups[i].commands));
    }
    loader_scan(loader, put_plugin_flags, e);
    (void)mu_buf_puts(e->out, MAN_ENVIRONMENT);
    put_foreign_flags(false, e->out);
    (void)mu_buf_puts(e->out, MAN_REFUSED);
    put_foreign_flags(true, e->out);
    (void)mu_buf_puts(e->out, MAN_TAIL);
    return e->all_good;
}

static void put_found(void *arg, const struct loader_found *found)
{
    struct every *e = arg;
    const struct mu_plugin *p = found->plugin;
    if (p == NULL) {
        refuse(e, found->file, found->refusal);
        return;
    }
    (void)mu_buf_printf(e->out, "%s_%s %s (ABI %u.%u%s): %s\n    %s\n",
                        loader_kind_name(p->kind), p->name, p->version, p->abi_major,
                        p->abi_minor, loader_is_locked(p) ? ", locked" : "", p->summary,
                        found->file);
}

static void put_version(struct mu_buf *out)
{
    (void)mu_buf_printf(out,
                        "muster %s\nplugin ABI %u.%u (descriptor %zu bytes, host table "
                        "%zu bytes)\nlibuv %s\n",
                        version_with_build(), MU_ABI_MAJOR, MU_ABI_MINOR,
                        sizeof(struct mu_plugin), sizeof(struct mu_host),
                        uv_version_string());
}

bool startup_print(const struct programs_ask *ask,
                   uint32_t command,
                   struct loader *loader,
                   struct mu_buf *out,
                   struct mu_buf *errors)
{
    struct every e = {.out = out, .errors = errors, .all_good = true};
    if (ask->version) {
        put_version(out);
        return true;
    }
    if (ask->list_plugins) {
        loader_scan(loader, put_found, &e);
        return e.all_good;
    }
    if (ask->help == NULL || ask->help[0] == '\0' || strcmp(ask->help, "man1") == 0) {
        (void)mu_buf_puts(errors, "this file is the daemon, which the program muster "
                                  "starts; run 'muster --help'\n");
        return false;
    }
    if (strcmp(ask->help, "all") == 0) {
        return put_help_all(command, loader, &e);
    }
    if (strcmp(ask->help, "man") == 0) {
        return put_man(loader, &e);
    }
    (void)mu_buf_printf(errors,
                        "--help: no topic '%.40s'; the topics are all, man and man1\n",
                        ask->help);
    return false;
}
