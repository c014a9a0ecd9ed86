/* See volume_table.h. */
#include "cli/commands/volume_table.h"

#include <string.h>

#include "cli/fields.h"
#include "cli/output/amounts.h"
#include "cli/session.h"

/* Add a cell that explains the volume's state in words. docs/muster-api.md lists the
 * states. */
static void add_state(struct cli_table *t, const json_t *row)
{
    static const struct {
        const char *state, *text;
        enum cli_colour colour;
    } states[] = {
        {"waiting", "its instance is not running", CLI_YELLOW},
        {"kept", "kept, because the app was scaled down", CLI_DIM},
        {"creating", "is being created", CLI_YELLOW},
    };
    const char *state = cli_text(row, "state");
    for (size_t i = 0; i < MU_COUNT_OF(states); i++) {
        if (strcmp(states[i].state, state) == 0) {
            cli_table_add(t, states[i].colour, states[i].text);
            return;
        }
    }
    cli_table_addf(t, CLI_PLAIN, "%s%s", strcmp(state, "used") == 0 ? "used by " : state,
                   cli_text(row, "task"));
}

void cli_print_volumes(struct cli_session *s, const json_t *volumes)
{
    static const struct cli_column columns[] = {
        {.title = "VOLUME"},
        {.title = "SIZE", .is_right = true},
        {.title = "HOST"},
        {.title = "DETAILS", .can_shrink = true},
    };
    char size[CLI_AMOUNT_TEXT];
    struct cli_table t;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    size_t i;
    json_t *row;
    json_array_foreach (volumes, i, row) {
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "path"));
        cli_table_add(&t, CLI_PLAIN, cli_format_bytes(cli_number(row, "size"), size));
        cli_table_add(&t, CLI_PLAIN, cli_text(row, "host"));
        add_state(&t, row);
    }
    cli_print_table(s, &t);
}
