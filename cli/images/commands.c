/* See commands.h. */
#include "cli/images/commands.h"

#include <string.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/api.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/images/images.h"
#include "cli/output/amounts.h"
#include "cli/session.h"
#include "interfaces/pushed_images.h"
#include "system/clock.h"

int cli_image_push(struct cli_session *s)
{
    struct cli_images all = {0};
    const char *local = s->args.words.v[0], *slash = strrchr(local, '/');
    const char *last = slash != NULL ? slash + 1 : local;
    mu_auto_free char *path = s->args.words.count > 1
                                  ? cli_app_id(s->args.words.v[1])
                                  : mu_xasprintf("/%.*s", (int)strcspn(last, ":@"), last);
    json_auto_t *wish = json_pack("{s:s, s:s}", "path", path, "local", local);
    json_auto_t *image = NULL;
    if (wish == NULL) {
        cli_error(s, "The names of the image and the app must be text in UTF-8.");
        return CLI_USAGE;
    }
    int status = cli_images_get(s, &all, wish, &image);
    status = status != CLI_DONE ? status : cli_images_push(s, &all);
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:I}", "name", cli_text(image, "name"),
                                    "sent_bytes", (json_int_t)all.sent_bytes));
    } else if (status == CLI_DONE) {
        cli_say(s, "%s", cli_text(image, "name"));
    }
    cli_images_release(&all);
    return status;
}

static void print_image_table(struct cli_session *s, const json_t *images)
{
    static const struct cli_column columns[] = {
        {"IMAGE", false, false}, {"SIZE", true, false},   {"AGE", true, false},
        {"COPIES", true, false}, {"STATE", false, false}, {"USED BY", false, true}};
    struct cli_table t;
    size_t i;
    const json_t *image;
    cli_table_init(&t, columns, MU_COUNT_OF(columns));
    json_array_foreach (images, i, image) {
        char text[CLI_AMOUNT_TEXT];
        mu_auto_free char *users = cli_joined(json_object_get(image, "used_by"));
        cli_table_addf(&t, CLI_PLAIN, "%s@%.19s", cli_text(image, "repository"),
                       cli_text(image, "digest"));
        cli_table_add(&t, CLI_PLAIN, cli_format_bytes(cli_number(image, "size"), text));
        cli_table_add(
            &t, CLI_PLAIN,
            cli_format_age(cli_text(image, "pushed"), rt_clock_wall_ms(), text));
        cli_table_addf(&t, CLI_PLAIN, "%d/%d", (int)cli_integer(image, "copies"),
                       (int)cli_integer(image, "masters"));
        cli_table_add(&t,
                      cli_is(image, "state", "complete")  ? CLI_GREEN
                      : cli_is(image, "state", "missing") ? CLI_RED
                                                          : CLI_YELLOW,
                      cli_text(image, "state"));
        cli_table_addf(&t, CLI_PLAIN, "%s%s", users,
                       users[0] != '\0' && !json_is_true(json_object_get(image, "runs"))
                           ? " (for a rollback)"
                           : "");
    }
    cli_print_table(s, &t);
}

int cli_image_list(struct cli_session *s)
{
    json_auto_t *answer = NULL, *images = json_array();
    mu_auto_free char *group =
        cli_app_id(s->args.words.count > 0 ? s->args.words.v[0] : "/");
    size_t i;
    json_t *image;
    int status = cli_images_list(s, &answer);
    json_array_foreach (json_object_get(answer, "images"), i, image) {
        mu_auto_free char *path = mu_xasprintf("/%s", cli_text(image, "repository"));
        if (cli_is_below(path, group)) {
            (void)json_array_append(images, image);
        }
    }
    if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(images));
    } else if (status == CLI_DONE && json_array_size(images) == 0) {
        cli_say(s, "No images. 'muster apply' and 'muster image push' bring them.");
    } else if (status == CLI_DONE) {
        print_image_table(s, images);
    }
    return status;
}

int cli_image_delete(struct cli_session *s)
{
    const char *given = s->args.words.v[0], *name = NULL;
    mu_auto_free char *start = mu_xasprintf(
        "%s%s", plug_image_is_pushed(given) ? "" : PLUG_PUSHED_HOST "/", given);
    json_auto_t *answer = NULL;
    size_t i, count = 0;
    const json_t *image;
    int status = cli_images_list(s, &answer);
    if (status != CLI_DONE) {
        return status;
    }
    json_array_foreach (json_object_get(answer, "images"), i, image) {
        if (strstr(given, "@sha256:") != NULL &&
            strncmp(cli_text(image, "name"), start, strlen(start)) == 0) {
            name = cli_text(image, "name");
            count++;
        }
    }
    if (count != 1) {
        cli_error(s, "%s image is named '%s'. Give a name of 'muster image list'.",
                  count == 0 ? "No" : "More than one", given);
        return count == 0 ? CLI_NOT_FOUND : CLI_FAILED;
    }
    struct cli_reply r;
    mu_auto_free char *encoded = cli_encode(name);
    mu_auto_free char *path = mu_xasprintf("/muster/images?name=%s", encoded);
    status = cli_ask(s, "DELETE", path, NULL, &r);
    if (status == CLI_DONE && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    } else if (status == CLI_DONE && s->wants_json) {
        cli_print_json(s, json_incref(r.json));
    } else if (status == CLI_DONE) {
        cli_say(s, "Deleted %s.", name);
    }
    cli_reply_release(&r);
    return status;
}
