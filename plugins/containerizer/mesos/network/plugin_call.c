#include "plugin_call.h"

#include <errno.h>
#include <stdlib.h>

#include "common/alloc.h"
#include "config_dir.h"
#include "namespace.h"
#include "tool.h"
#include "tool_text.h"

/* Plugins that ask a DHCP server need the most time. */
enum { TIME_S = 20 };

struct nat_plugin_call {
    struct nat_instance *n;
    struct nat_plugin_order order;
    size_t plugin;
    nat_plugin_cb cb;
    void *arg;
    struct nat_tool *tool;
    struct mu_timer *timer;
    bool timed_out;
};

/* Turn the output of a failed plugin into one line. */
static int explain(const struct nat_plugin_call *p,
                   int status,
                   const char *output,
                   struct mu_error *err)
{
    const struct nat_record *r = p->order.record;
    if (p->timed_out) {
        status = mu_fail(err, -ETIMEDOUT, "no answer within %d seconds", TIME_S);
    } else if (!nat_record_reason(output, err)) {
        char line[200];
        nat_tool_reason(output, line, sizeof(line));
        (void)mu_fail(err, status, "%s", line);
    }
    return mu_wrap(err, status, "'%s', plugin '%s'", nat_record_file(r),
                   nat_record_type(r, p->plugin));
}

static void on_ended(void *arg, int status, const char *output)
{
    struct nat_plugin_call *p = arg;
    const struct mu_host *h = p->n->host;
    struct mu_error err = {0};
    struct mu_error bad;
    h->timer_cancel(h, p->timer);
    if (status == 0 && !p->order.is_removing) {
        status = nat_record_take(p->order.record, output, &bad);
        output = bad.text;
    }
    if (status < 0) {
        status = explain(p, status, output, &err);
    }
    p->cb(p->arg, status, &err);
    free(p);
}

static void on_timer(void *arg)
{
    struct nat_plugin_call *p = arg;
    p->timer = NULL;
    p->timed_out = true;
    nat_tool_kill(p->tool);
}

struct nat_plugin_call *nat_plugin_call(struct nat_instance *n,
                                        const struct nat_plugin_order *order,
                                        size_t plugin,
                                        nat_plugin_cb cb,
                                        void *arg)
{
    struct nat_plugin_call *p = PLUG_NEW(struct nat_plugin_call);
    const struct nat_record *r = order->record;
    const char *type = nat_record_type(r, plugin);
    char *program = nat_plugin_find(nat_record_path(r), type);
    char *input = nat_record_input(r, plugin, order->is_removing);
    char *ns = plug_format("%s/ns", order->dir);
    struct mu_pairs env = {0};
    mu_pairs_set(&env, "CNI_COMMAND", order->is_removing ? "DEL" : "ADD");
    mu_pairs_set(&env, "CNI_CONTAINERID", order->id);
    /* After a reboot of the host there is no namespace. In that case, CNI allows an empty
     * string. */
    mu_pairs_set(&env, "CNI_NETNS", nat_namespace_is_there(ns) ? ns : "");
    mu_pairs_set(&env, "CNI_IFNAME", "eth0");
    mu_pairs_set(&env, "CNI_PATH", nat_record_path(r));
    const char *const argv[] = {program != NULL ? program : type, NULL};
    const struct nat_tool_ask ask = {
        .dir = "/", .argv = argv, .env = &env, .input = input};
    *p = (struct nat_plugin_call){
        .n = n, .order = *order, .plugin = plugin, .cb = cb, .arg = arg};
    p->tool = nat_tool_start(n, &ask, on_ended, p);
    p->timer = n->host->timer_start(n->host, TIME_S * 1000, on_timer, p);
    mu_pairs_release(&env);
    free(ns);
    free(input);
    free(program);
    return p;
}

void nat_plugin_cancel(struct nat_plugin_call *p)
{
    nat_tool_kill(p->tool);
}
