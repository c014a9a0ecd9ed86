/* See endpoint_lines.h. */
#include "rows/endpoint_lines.h"

#include <stdlib.h>

#include "definitions/app_id.h"
#include "kit/alloc.h"

/* Limit for one line's addresses: enough for a million tasks with the longest host
 * names. */
#define LINE_MAX_BYTES ((size_t)256 * 1024 * 1024)

/* An app has one line for each port, and one line if it has no ports. */
static size_t count_lines(const struct mu_app *app)
{
    size_t count =
        app->port_count > app->mapping_count ? app->port_count : app->mapping_count;
    return count > 0 ? count : 1;
}

static bool has_ports(const struct mu_app *app)
{
    return app->port_count + app->mapping_count > 0;
}

static const char *or_empty(const char *s)
{
    return s == NULL ? "" : s;
}

/* Write the address of the i-th port of a task. This is normally the host's name and the
 * host port. For a mapping without a host port, it is the container's IP address and the
 * container port.
 *
 * row->ports has no entry for a mapping without a host port. So *next_port is the index
 * of the next unused entry, and this function advances it when it uses the entry. */
static void add_address(struct mrt_tasks_text *t,
                        const struct mu_app_task_row *row,
                        size_t i,
                        size_t *next_port)
{
    char separator = t->v1 ? ' ' : '\t';
    const struct mu_app_port_mapping *m =
        i < t->app->mapping_count ? &t->app->mappings[i] : NULL;
    if (!has_ports(t->app)) {
        (void)mu_buf_puts(&t->addresses[i], or_empty(row->host));
        (void)mu_buf_putc(&t->addresses[i], ' ');
    } else if (m != NULL && !m->has_host_port) {
        (void)mu_buf_printf(&t->addresses[i], "%s:%u%c", or_empty(row->ip),
                            (unsigned)m->container_port, separator);
    } else if (*next_port < row->port_count) {
        uint16_t port = row->ports[(*next_port)++];
        if (port != 0) {
            (void)mu_buf_printf(&t->addresses[i], "%s:%u%c", or_empty(row->host),
                                (unsigned)port, separator);
        }
    }
}

void mrt_tasks_text_add(struct mrt_tasks_text *t, const struct mu_app_task_row *row)
{
    /* A load balancer must not send requests to a task that has not started yet, or that
     * is ending. */
    if (row->state != MU_TASK_RUNNING) {
        return;
    }
    if (t->addresses == NULL) {
        t->count = count_lines(t->app);
        t->addresses = plug_alloc_array(t->count, sizeof(*t->addresses));
        for (size_t i = 0; i < t->count; i++) {
            mu_buf_init(&t->addresses[i], LINE_MAX_BYTES);
        }
    }
    size_t next_port = 0;
    for (size_t i = 0; i < t->count; i++) {
        add_address(t, row, i, &next_port);
    }
}

static void end_line(const struct mrt_tasks_text *t, size_t i, struct mu_buf *out)
{
    if (i < t->count) {
        (void)mu_buf_append(out, t->addresses[i].data, t->addresses[i].len);
        /* Pass an overflow on, so that the answer does not silently omit tasks. */
        out->overflow |= t->addresses[i].overflow;
    }
    (void)mu_buf_putc(out, '\n');
}

static void write_port_line(const struct mrt_tasks_text *t,
                            const char *name,
                            size_t i,
                            uint16_t service_port,
                            struct mu_buf *out)
{
    /* The lists of /v1 and /v2 contain the same data, but have different separators. Load
     * balancers depend on the exact separators. */
    if (t->v1) {
        (void)mu_buf_printf(out, "%s_%u %u ", name, (unsigned)service_port,
                            (unsigned)service_port);
    } else {
        (void)mu_buf_printf(out, "%s\t%u\t", name, (unsigned)service_port);
    }
    end_line(t, i, out);
}

void mrt_tasks_text_write(const struct mrt_tasks_text *t, struct mu_buf *out)
{
    char name[MU_APP_ID_MAX];
    const struct mu_app *app = t->app;
    mrt_app_id_safe(app->id, name, sizeof(name));
    for (size_t i = 0; i < app->port_count; i++) {
        write_port_line(t, name, i, app->ports[i].port, out);
    }
    for (size_t i = 0; i < app->mapping_count; i++) {
        write_port_line(t, name, i, app->mappings[i].service_port, out);
    }
    if (!has_ports(app)) {
        (void)mu_buf_puts(out, name);
        /* As in Marathon, an app without ports has a blank in place of the service port.
         */
        (void)mu_buf_puts(out, t->v1 ? "   " : "\t \t");
        end_line(t, 0, out);
    }
}

void mrt_tasks_text_release(struct mrt_tasks_text *t)
{
    for (size_t i = 0; i < t->count; i++) {
        mu_buf_release(&t->addresses[i]);
    }
    free(t->addresses);
    *t = (struct mrt_tasks_text){0};
}
