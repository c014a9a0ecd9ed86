/* See compose.h. */
#include "cli/translate/compose.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/guards.h"
#include "cli/images/images.h"
#include "cli/output/yaml_text.h"
#include "cli/projects/previews.h"
#include "cli/session.h"
#include "cli/translate/choice.h"
#include "cli/translate/facts.h"
#include "cli/translate/stored/registry_auth.h"
#include "cli/translate/translate.h"
#include "cli/user_files.h"
#include "cli/volumes/scan.h"

#define CONVERTED_MAX ((size_t)512 * 1024 * 1024)

/* The argument of the callbacks that read the checkout. */
struct local_reading {
    struct cmp_choice *choice;
    json_t *inputs;
    struct cli_scans *scans;
};

static int list_folder(const char *path, struct mu_buf *out)
{
    struct dirent **entries;
    int count = scandir(path, &entries, NULL, alphasort);
    if (count < 0) {
        return -errno;
    }
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
            strcmp(name, ".git") != 0) {
            (void)mu_buf_append(out, name, strlen(name) + 1);
        }
        free(entries[i]);
    }
    free((void *)entries);
    return mu_buf_ok(out) ? 0 : -EFBIG;
}

static int
read_local_path(void *arg, const char *path, struct mu_buf *out, bool *out_is_folder)
{
    struct stat st;
    json_t *inputs = ((struct local_reading *)arg)->inputs;
    const json_t *known = json_object_get(inputs, path);
    *out_is_folder =
        strcmp(path, "-") != 0 && stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    if (*out_is_folder) {
        return list_folder(path, out);
    }
    if (known != NULL) {
        (void)mu_buf_append(out, json_string_value(known), json_string_length(known));
        return mu_buf_ok(out) ? 0 : -EFBIG;
    }
    size_t start = out->len;
    int rc = cli_read_bytes(strcmp(path, "-") == 0 ? "/dev/stdin" : path, out);
    if (rc == 0 && inputs != NULL) {
        (void)json_object_set_new_nocheck(
            inputs, path,
            json_stringn_nocheck(mu_buf_str(out) + start, out->len - start));
    }
    return rc;
}

static unsigned find_local_path(void *arg, const char *path, struct mu_buf *out)
{
    struct stat st;
    mu_auto_free char *real = realpath(path, NULL);
    (void)arg;
    return real != NULL && stat(real, &st) == 0 && mu_buf_puts(out, real) == 0
               ? st.st_mode
               : 0;
}

static json_t *scan_local_path(void *arg, const json_t *order)
{
    struct local_reading *local = arg;
    return cli_folder_scan(&local->scans, order);
}

static bool has_any_key(const json_t *object, const char *const *keys, size_t count)
{
    bool has = false;
    for (size_t i = 0; i < count; i++) {
        has = has || json_object_get(object, keys[i]) != NULL;
    }
    return has;
}

bool cli_is_compose(const json_t *document)
{
    /* A file that overrides another may lack services. An app or pod that lacks its id
     * may have `secrets` or `volumes` too, but it also says what to run. */
    static const char *const sections[] = {"services", "include",  "volumes",
                                           "configs",  "networks", "secrets"};
    static const char *const members[] = {"id", "cmd", "args", "container", "containers"};
    return has_any_key(document, sections, MU_COUNT_OF(sections)) &&
           !has_any_key(document, members, MU_COUNT_OF(members));
}

static json_t *get_built_image(void *arg, const json_t *wish)
{
    struct cmp_choice *c = arg;
    json_t *image = NULL;
    if (c->status == CLI_DONE) {
        c->status = cli_images_get(c->s, c->images, wish, &image);
    }
    return image;
}

static void choose_preview(void *arg, const char *group, struct cmp_preview *out)
{
    struct cmp_choice *c = arg;
    if (c->status == CLI_DONE) {
        c->status = cli_preview_choose(c->s, group, out);
    }
}

static json_t *pack_local_path(void *arg, const json_t *order)
{
    const struct local_reading *local = arg;
    struct cmp_choice *c = local->choice;
    json_t *pack = NULL;
    if (c->status == CLI_DONE) {
        c->status = cli_images_pack(c->s, c->images, local->scans, order, &pack);
    }
    return pack;
}

static char *name_local_pack(void *arg, const struct cli_pack_use *use)
{
    const struct local_reading *local = arg;
    return cli_images_name_pack(local->choice->images, use);
}

/* A warning that many places get is printed once. */
static void print_warnings(struct cli_session *s, json_t *warnings)
{
    const char *line, *text;
    json_t *length, *places;
    json_auto_t *places_by_text = json_object();
    json_object_foreach (warnings, line, length) {
        size_t len = (size_t)json_integer_value(length);
        places = json_object_get(places_by_text, line + len);
        if (places == NULL) {
            places = json_array();
            (void)json_object_set_new_nocheck(places_by_text, line + len, places);
        }
        if (len > 0) {
            (void)json_array_append_new(places,
                                        json_stringn_nocheck(line, len - strlen(": ")));
        }
    }
    json_object_foreach (places_by_text, text, places) {
        mu_auto_free char *joined = cli_joined(places);
        cli_hint(s, "Warning: %s%s%s", joined, joined[0] != '\0' ? ": " : "", text);
    }
}

static void print_notes(struct cli_session *s, const struct cmp_result *result)
{
    size_t i;
    const char *what;
    const json_t *note;
    MU_AUTO_BUF(line, CMP_MEMORY_MAX);
    json_t *needless = s->is_brief ? NULL : result->needless;
    json_object_foreach (needless, what, note) {
        (void)mu_buf_printf(&line, "%s '%s'", line.len > 0 ? "," : " Muster skips", what);
    }
    if (line.len > 0) {
        cli_hint(s, "Note:%s.", mu_buf_str(&line));
    }
    json_array_foreach (result->notes, i, note) {
        cli_hint(s, "Note: %s", json_string_value(note));
    }
}

static void add_options_to_request(const struct cli_session *s,
                                   struct cmp_request *request)
{
    request->list_secrets = s->client != NULL ? cmp_list_secrets : NULL;
    if (cli_has(&s->args, VERB_REGISTRY_AUTH) && request->restarting == NULL) {
        request->store_credentials = cmp_registry_auth_store;
    }
    for (size_t i = 0; i < s->args.values.count; i++) {
        const struct cli_option_value *given = &s->args.values.v[i];
        if (given->option == CLI_ENV_FILE) {
            MU_VEC_PUSH(&request->env_files, given->text);
        } else if (given->option == CLI_MOVED_PORT) {
            MU_VEC_PUSH(&request->moved_ports, given->text);
        } else if (given->option == CLI_PROFILE) {
            MU_VEC_PUSH(&request->profiles, given->text);
        }
    }
}

/* `images` is NULL for `muster convert`, which builds nothing and reads no secrets. */
static int read_stack(struct cli_session *s,
                      const char *const *paths,
                      size_t count,
                      struct cli_images *images,
                      json_t *inputs,
                      const json_t *restarting,
                      struct cli_stack *out)
{
    const char *form = cli_value(&s->args, CLI_NETWORK);
    if (form != NULL && strcmp(form, "private") != 0 && strcmp(form, "bridge") != 0) {
        cli_error(s, "--network is 'private' or 'bridge', not '%s'.", form);
        return CLI_USAGE;
    }
    mu_auto_free char *folder = getcwd(NULL, 0);
    struct cmp_choice choice = {.s = s, .images = images, .status = CLI_DONE};
    struct local_reading local = {.choice = &choice, .inputs = inputs};
    const struct cmp_packer packer = {&local, pack_local_path, name_local_pack};
    const struct cmp_world world = {&local,
                                    read_local_path,
                                    find_local_path,
                                    (const char *const *)environ,
                                    folder != NULL ? folder : "/",
                                    scan_local_path,
                                    images != NULL ? &packer : NULL};
    struct cmp_request request = {
        .name = cli_value(&s->args, CLI_NAME),
        .restarting = restarting,
        .is_brief = s->is_brief,
        .renames_volumes = cli_skips_guard(&s->args, GUARD_VOLUME_NAMES),
        .keeps_mount_data = cli_has(&s->args, CLI_KEEP_MOUNT_DATA),
        .prunes = cli_has(&s->args, CLI_PRUNE),
        .choose_form = cmp_choose_form,
        .choose_preview = s->command->is_local ? NULL : choose_preview,
        .read_cluster = s->command->is_local ? NULL : cmp_read_cluster,
        .get_image = images != NULL ? get_built_image : NULL,
        .needs_build = images != NULL ? cmp_needs_build : NULL,
        .builds_all = cli_has(&s->args, CLI_BUILD) || cli_has(&s->args, CLI_NO_BUILD),
        .read_facts = s->command->is_local ? NULL : cmp_read_facts,
        .arg = &choice};
    if (s->wishes != NULL) {
        request.wishes = *s->wishes;
    }
    if (request.wishes.skips_images) {
        request.get_image = NULL;
        request.needs_build = NULL;
        request.read_facts = NULL;
    }
    for (size_t i = 0; i < count; i++) {
        MU_VEC_PUSH(&request.paths, paths[i]);
    }
    add_options_to_request(s, &request);
    struct cmp_result result;
    const char *message;
    const json_t *nothing;
    cmp_translate(&world, &request, images != NULL, &result);
    result.stack.scans = local.scans;
    if (choice.status != CLI_DONE || restarting != NULL ||
        request.wishes.withheld != NULL) {
        /* They may be of the wrong form, or another call prints them. */
        (void)json_object_clear(result.warnings);
    }
    print_warnings(s, result.warnings);
    json_object_foreach (result.errors, message, nothing) {
        cli_error(s, "%s", message);
    }
    int status = result.stack.group != NULL ? choice.status : CLI_FAILED;
    if (status == CLI_DONE && restarting == NULL) {
        print_notes(s, &result);
        status = cmp_choice_review(&choice, result.stack.group);
    }
    if (status == CLI_DONE) {
        *out = result.stack;
        result.stack = (struct cli_stack){0};
    }
    cmp_result_release(&result);
    free(choice.reason);
    json_decref(choice.secret_names);
    MU_VEC_RELEASE(&request.paths);
    MU_VEC_RELEASE(&request.env_files);
    MU_VEC_RELEASE(&request.profiles);
    MU_VEC_RELEASE(&request.moved_ports);
    return status;
}

int cli_compose_read(struct cli_session *s,
                     const char *const *paths,
                     size_t count,
                     struct cli_images *images,
                     json_t *inputs,
                     const json_t *restarting,
                     struct cli_stack *out)
{
    s->has_compose = true;
    return read_stack(s, paths, count, images, inputs, restarting, out);
}

/* `muster apply` asks the gateways instead, but only for a Compose file. */
static void warn_of_usual_ports(struct cli_session *s, const json_t *group)
{
    size_t i, k;
    const json_t *app, *entry;
    json_array_foreach (json_object_get(group, "apps"), i, app) {
        json_array_foreach (json_object_get(app, "expose"), k, entry) {
            int port = (int)cli_integer(entry, "public");
            if ((port == 8080 || port == 5050 || port == 5051) &&
                !cli_is(entry, "protocol", "udp")) {
                cli_hint(s,
                         "Warning: %s publishes port %d, which stays closed on a gateway "
                         "where Muster listens on it, as it does by default. For another "
                         "number, add --port %d=%d.",
                         cli_text(app, "id"), port, port, port + 10);
            }
        }
    }
}

int cli_convert(struct cli_session *s)
{
    MU_VEC(const char *) paths = {0};
    for (size_t i = 0; i < s->args.values.count; i++) {
        if (s->args.values.v[i].option == CLI_SOURCE) {
            MU_VEC_PUSH(&paths, s->args.values.v[i].text);
        }
    }
    struct cli_stack stack;
    int status = read_stack(s, paths.v, paths.count, NULL, NULL, NULL, &stack);
    MU_VEC_RELEASE(&paths);
    if (status != CLI_DONE) {
        return status;
    }
    if (s->wants_json) {
        cli_print_json(s, json_incref(stack.group));
    } else {
        MU_AUTO_BUF(text, CONVERTED_MAX);
        cli_yaml_text(stack.group, &text);
        cli_write(s, mu_buf_str(&text), text.len);
    }
    warn_of_usual_ports(s, stack.group);
    const char *name;
    const json_t *nothing;
    json_object_foreach (stack.secrets, name, nothing) {
        cli_hint(s,
                 "The definition holds no secret's value. Store one with 'muster secret "
                 "set %s'.",
                 name);
    }
    cli_stack_release(&stack);
    return CLI_DONE;
}
