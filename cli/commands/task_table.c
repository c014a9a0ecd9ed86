/* See task_table.h. */
#include "cli/commands/task_table.h"

#include <inttypes.h>
#include <string.h>

#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "system/clock.h"

static void add_ports(struct cli_table *t, const json_t *ports)
{
    struct mu_buf text;
    mu_buf_init(&text, 4096);
    size_t i;
    json_t *port;
    json_array_foreach (ports, i, port) {
        (void)mu_buf_printf(&text, "%s%" PRId64, i == 0 ? "" : ",",
                            (int64_t)json_integer_value(port));
    }
    cli_table_add(t, CLI_PLAIN, mu_buf_str(&text));
    mu_buf_release(&text);
}

static void add_task(struct cli_table *t, const json_t *row)
{
    char state[CLI_AMOUNT_TEXT];
    char age[CLI_AMOUNT_TEXT];
    const json_t *healthy = json_object_get(row, "healthy");
    (void)cli_format_state(cli_text(row, "state"), state);
    bool is_running = strcmp(state, "running") == 0;
    cli_table_add(t, CLI_PLAIN, cli_text(row, "id"));
    /* Health says more than "running", but only tasks with checks have it. */
    if (is_running && json_is_boolean(healthy)) {
        bool is_healthy = json_is_true(healthy);
        cli_table_add(t, is_healthy ? CLI_GREEN : CLI_RED,
                      is_healthy ? "healthy" : "unhealthy");
    } else {
        cli_table_add(t, is_running ? CLI_GREEN : CLI_YELLOW, state);
    }
    cli_table_add(t, CLI_PLAIN, cli_text(row, "host"));
    add_ports(t, json_object_get(row, "ports"));
    cli_table_add(t, CLI_PLAIN,
                  cli_format_age(cli_text(row, "started"), rt_clock_wall_ms(), age));
}

void cli_print_tasks(struct cli_session *s, const json_t *tasks)
{
    static const struct cli_column columns[] = {
        {.title = "TASK"},
        {.title = "STATE"},
        {.title = "HOST"},
        {.title = "PORTS", .can_shrink = true},
        {.title = "AGE", .is_right = true},
    };
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *row;
    json_array_foreach (tasks, i, row) {
        add_task(&t, row);
    }
    cli_print_table(s, &t);
}
