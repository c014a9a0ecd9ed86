/* See builder.h. */
#include "cli/images/builder.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/parse.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/output/excerpt.h"
#include "cli/output/service_name.h"
#include "cli/output/status_line.h"
#include "cli/session.h"
#include "containers/images/built.h"
#include "os/beyond_posix.h"
#include "system/clock.h"

enum { BUILDER_POLL_MS = 500 };

struct builder_run {
    const char *doing;   /* "Building shop-web" */
    const json_t *words; /* the arguments */
    const char *input;
    int out_fd;                  /* -1: standard output counts as messages */
    struct cli_excerpt messages; /* after a quiet failure, the caller releases them */
    struct cli_session *echo;    /* it prints each message at once; NULL: none */
    bool is_quiet;               /* about a failure */
    const char *program;
    int spawn_errno;
    json_t *stages;                /* NULL: it is no build */
    bool is_at_base;               /* the step is FROM, whose image is not the build's */
    char stage[PLUG_SHORT_ID + 1]; /* the last image of the present stage; "": none */
};

static void end_stage(struct builder_run *r)
{
    if (r->stage[0] != '\0') {
        (void)json_array_append_new(r->stages, json_string(r->stage));
    }
    r->stage[0] = '\0';
}

/* The classic builder names its stages nowhere but in its messages. */
static void note_stage(struct builder_run *r, const char *line)
{
    static const char arrow[] = " ---> ";
    const char *step = strncmp(line, "Step ", 5) == 0 ? strstr(line, " : ") : NULL;
    const char *id = strncmp(line, arrow, strlen(arrow)) == 0 ? line + strlen(arrow) : "";
    if (step != NULL) {
        r->is_at_base = strncasecmp(step, " : FROM", 7) == 0;
    }
    if (r->is_at_base) {
        end_stage(r);
    } else if (strspn(id, "0123456789abcdef") == PLUG_SHORT_ID &&
               id[PLUG_SHORT_ID] == '\0') {
        memcpy(r->stage, id, sizeof(r->stage));
    }
}

static void on_builder_line(void *arg, const char *line)
{
    struct builder_run *r = arg;
    if (r->stages != NULL) {
        note_stage(r, line);
    }
    if (r->echo != NULL) {
        cli_hint(r->echo, "%s", line);
    }
}

static void follow_builder(struct cli_session *s, struct builder_run *r, int fd)
{
    struct cli_status_line line;
    char bytes[4096];
    r->messages.on_line = on_builder_line;
    r->messages.arg = r;
    cli_status_line_begin(&line, s, NULL);
    for (ssize_t len = 1; len != 0;) {
        if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, BUILDER_POLL_MS) > 0) {
            len = read(fd, bytes, sizeof(bytes));
            cli_excerpt_add(&r->messages, bytes, len > 0 ? (size_t)len : 0);
        }
        const char *last = cli_excerpt_last(&r->messages);
        mu_auto_free char *text =
            mu_xasprintf("%s%s%s", r->doing, last[0] != '\0' ? ": " : "", last);
        if (r->echo == NULL && !cli_has(&s->args, VERB_QUIET_BUILD)) {
            cli_status_line_show(&line, text);
        }
    }
    cli_excerpt_add(&r->messages, "\n", 1);
    cli_status_line_clear(&line);
    cli_status_line_release(&line);
}

/* Returns an errno code, as posix_spawn() does. */
static int
spawn_builder(const struct builder_run *r, const char *program, int messages, pid_t *out)
{
    MU_VEC(const char *) argv = {0};
    posix_spawn_file_actions_t files;
    size_t len = r->input != NULL ? strlen(r->input) : 0;
    int input = os_scratch_file("input");
    int rc = input < 0 || (len > 0 && pwrite(input, r->input, len, 0) < 0) ? errno : 0;
    MU_VEC_PUSH(&argv, program);
    for (size_t i = 0; i < json_array_size(r->words); i++) {
        MU_VEC_PUSH(&argv, json_string_value(json_array_get(r->words, i)));
    }
    MU_VEC_PUSH(&argv, NULL);
    (void)posix_spawn_file_actions_init(&files); /* glibc: always 0 */
    const int from[] = {input, r->out_fd >= 0 ? r->out_fd : messages, messages};
    for (int i = 0; rc == 0 && i < 3; i++) {
        rc = posix_spawn_file_actions_adddup2(&files, from[i], i);
    }
    char *const *words;
    memcpy((void *)&words, (const void *)&argv.v, sizeof(words)); /* drops the const */
    rc = rc != 0 ? rc : posix_spawnp(out, program, &files, NULL, words, environ);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)close(input); /* it was only in memory */
    MU_VEC_RELEASE(&argv);
    return rc;
}

static void explain_builder_failure(struct cli_session *s, struct builder_run *r)
{
    if (r->spawn_errno == ENOENT) {
        cli_error(s, "%s needs 'docker' or 'podman' on this machine.", r->doing);
        cli_hint(s, "Install %s.",
                 OS_CAN_BE_HOST ? "the package docker.io or podman"
                                : "Docker Desktop or Podman");
    } else if (r->spawn_errno != 0) {
        cli_error(s, "Cannot run '%s': %s", r->program, mu_strerror(-r->spawn_errno));
    } else if (r->echo != NULL) {
        cli_error(s, "%s has failed.", r->doing);
    } else {
        cli_error(s, "%s has failed. The log of '%s %s':", r->doing, r->program,
                  json_string_value(json_array_get(r->words, 0)));
        struct mu_strings lines = {0};
        cli_excerpt_lines(&r->messages, &lines);
        for (size_t i = 0; i < lines.count; i++) {
            cli_hint(s, "  %s", lines.v[i]);
        }
        mu_strings_release(&lines);
    }
}

static int run_builder(struct cli_session *s, struct builder_run *r)
{
    const char *program = "docker";
    int ends[2] = {-1, -1}, status = -1;
    pid_t pid = -1;
    /* Attestations have the time of the build, so each build would have a new id.
     * Podman's own format would drop the image's HEALTHCHECK. */
    /* NOLINTBEGIN(concurrency-mt-unsafe): the command has one thread */
    (void)setenv("BUILDX_NO_DEFAULT_ATTESTATIONS", "1", 0);
    (void)setenv("BUILDAH_FORMAT", "docker", 0);
    /* The CLI reads only the digest from the metadata file. */
    (void)setenv("BUILDX_METADATA_PROVENANCE", "disabled", 0);
    /* NOLINTEND(concurrency-mt-unsafe) */
    int rc =
        pipe2(ends, O_CLOEXEC) < 0 ? errno : spawn_builder(r, program, ends[1], &pid);
    if (rc == ENOENT) {
        program = "podman";
        rc = spawn_builder(r, program, ends[1], &pid);
    }
    (void)close(ends[1]); /* this process wrote nothing */
    if (rc == 0) {
        follow_builder(s, r, ends[0]);
        (void)waitpid(pid, &status, 0); /* a failure leaves -1 */
    }
    (void)close(ends[0]);
    r->program = program;
    r->spawn_errno = rc;
    if (status != 0 && !r->is_quiet) {
        explain_builder_failure(s, r);
    }
    if (status == 0 || !r->is_quiet) {
        cli_excerpt_release(&r->messages);
    }
    return status == 0 ? CLI_DONE : CLI_FAILED;
}

/* Close the file, and return its text, or NULL. Accepts -1. */
static char *take_file_text(int fd)
{
    if (fd < 0) {
        return NULL;
    }
    off_t size = lseek(fd, 0, SEEK_END);
    mu_auto_free char *text = size >= 0 ? mu_xcalloc((size_t)size + 1, 1) : NULL;
    bool is_read = text != NULL && pread(fd, text, (size_t)size, 0) == size;
    (void)close(fd); /* it was only read */
    return is_read ? mu_steal(&text) : NULL;
}

char *cli_builder_try(struct cli_session *s, const char *doing, json_t *words)
{
    struct builder_run r = {.doing = doing,
                            .words = words,
                            .out_fd = os_scratch_file("answer"),
                            .is_quiet = true};
    int status = run_builder(s, &r);
    cli_excerpt_release(&r.messages);
    mu_auto_free char *text = take_file_text(r.out_fd);
    json_decref(words);
    return status == CLI_DONE ? mu_steal(&text) : NULL;
}

static json_t *keys_of_config(json_t *config, const char *member)
{
    const char *key;
    json_t *unused, *keys = json_array();
    json_object_foreach (json_object_get(config, member), key, unused) {
        (void)json_array_append_new(keys, json_string(key));
    }
    return keys;
}

static int
inspect_image(struct cli_session *s, const char *image, bool is_quiet, json_t **out)
{
    mu_auto_free char *doing = mu_xasprintf(
        "Reading the image %.*s",
        strncmp(image, "sha256:", 7) == 0 ? 7 + PLUG_SHORT_ID : INT_MAX, image);
    json_auto_t *words =
        json_pack("[ssso]", "image", "inspect", "--", json_string_nocheck(image));
    struct builder_run r = {.doing = doing,
                            .words = words,
                            .out_fd = os_scratch_file("answer"),
                            .is_quiet = is_quiet};
    int status = run_builder(s, &r);
    cli_excerpt_release(&r.messages);
    json_auto_t *answer =
        lseek(r.out_fd, 0, SEEK_SET) == 0 ? json_loadfd(r.out_fd, 0, NULL) : NULL;
    (void)close(r.out_fd); /* it was only in memory */
    json_t *one = json_array_get(answer, 0), *config = json_object_get(one, "Config");
    const char *id = cli_text(one, "Id");
    if (status != CLI_DONE) {
        return status;
    }
    if (id[0] == '\0') {
        cli_error(s, "The output of 'image inspect %s' has no id.", image);
        return CLI_FAILED;
    }
    /* Podman has the check beside the configuration, and an id without its algorithm. */
    json_t *check = json_object_get(config, "Healthcheck");
    *out = json_pack("{s:s+, s:s++, s:{s:o, s:O?, s:o, s:s}}", "id",
                     strchr(id, ':') != NULL ? "" : "sha256:", id, "platform",
                     cli_text(one, "Os"), "/", cli_text(one, "Architecture"), "facts",
                     "volumes", keys_of_config(config, "Volumes"), "healthcheck",
                     check != NULL ? check : json_object_get(one, "Healthcheck"),
                     "exposed_ports", keys_of_config(config, "ExposedPorts"), "user",
                     cli_text(config, "User"));
    (void)json_object_set(*out, "tags", json_object_get(one, "RepoTags"));
    (void)json_object_set(*out, "digests", json_object_get(one, "RepoDigests"));
    (void)json_object_set(*out, "layers",
                          json_object_get(json_object_get(one, "RootFS"), "Layers"));
    /* Only containerd's store has descriptors, and only the classic builder parents. */
    bool is_in_containerd = json_is_object(json_object_get(one, "Descriptor"));
    (void)json_object_set_new(*out, "is_in_containerd", json_boolean(is_in_containerd));
    if (is_in_containerd && cli_text(one, "Parent")[0] != '\0') {
        (void)json_object_set_new(*out, "has_loose_parents", json_true());
    }
    return CLI_DONE;
}

int cli_builder_inspect(struct cli_session *s, const char *image, json_t **out)
{
    return inspect_image(s, image, false, out);
}

json_t *cli_builder_find(struct cli_session *s, const char *image)
{
    json_t *found = NULL;
    return inspect_image(s, image, true, &found) == CLI_DONE ? found : NULL;
}

#define ASKING_BUILDER "Asking the builder"

/* The options that only some builders accept. */
struct builder_features {
    bool has_load, has_metadata_file;
    bool is_assumed;    /* the builder has not confirmed them */
    bool was_wrong;     /* the last build has failed because of that */
    bool sets_buildkit; /* DOCKER_BUILDKIT is not the user's */
};

/* Docker from 23 on refuses BuildKit if it lacks the plugin buildx. */
static void ask_for_features(struct cli_session *s, struct builder_features *f)
{
    char *help = cli_builder_try(s, ASKING_BUILDER, json_pack("[ss]", "build", "--help"));
    if (help == NULL && f->sets_buildkit) {
        (void)unsetenv("DOCKER_BUILDKIT"); /* NOLINT(concurrency-mt-unsafe) */
        help = cli_builder_try(s, ASKING_BUILDER, json_pack("[ss]", "build", "--help"));
    }
    *f = (struct builder_features){
        .has_load = help != NULL && strstr(help, " --load") != NULL,
        .has_metadata_file = help != NULL && strstr(help, " --metadata-file") != NULL};
    free(help);
}

/* `version` is the output of `docker version`, which begins with the client. */
static bool builds_with_buildx(const char *version)
{
    static const char label[] = " Version:";
    int64_t major;
    const char *at = strstr(version, label);
    if (at == NULL) {
        return false;
    }
    at += strlen(label);
    at += strspn(at, " \t");
    mu_auto_free char *digits = mu_xstrndup(at, strcspn(at, "."));
    return mu_parse_i64(digits, &major, NULL) == 0 && major >= 23;
}

/* Docker before 23 uses BuildKit only on request, and Podman's engine has no BuildKit.
 * The help text starts every plugin, and takes almost as long as a small build. So a
 * later Docker is asked for it only after a failure. */
static struct builder_features choose_builder(struct cli_session *s)
{
    struct builder_features f = {0};
    /* NOLINTBEGIN(concurrency-mt-unsafe): the command has one thread */
    const char *chosen = getenv("DOCKER_BUILDKIT");
    bool is_classic = chosen != NULL && strcmp(chosen, "0") == 0;
    if (is_classic && getenv("BUILDX_BUILDER") == NULL) {
        return f;
    }
    mu_auto_free char *version =
        is_classic ? NULL
                   : cli_builder_try(s, ASKING_BUILDER, json_pack("[s]", "version"));
    bool is_docker = version != NULL && strstr(version, "Podman") == NULL;
    if (chosen == NULL || chosen[0] == '\0') {
        f.sets_buildkit = is_docker;
        (void)(is_docker ? setenv("DOCKER_BUILDKIT", "1", 1)
                         : unsetenv("DOCKER_BUILDKIT"));
    }
    /* NOLINTEND(concurrency-mt-unsafe) */
    if (is_docker && builds_with_buildx(version)) {
        f.has_load = f.has_metadata_file = f.is_assumed = true;
    } else {
        ask_for_features(s, &f);
    }
    return f;
}

static void add_name_mark(json_t *words, const struct cli_build *build, const char *name)
{
    mu_auto_free char *mark = plug_mark_of_name(name);
    (void)json_array_append_new(words, json_sprintf("--tag=%s%s", build->marks, mark));
}

static bool wants_whole_build_log(const struct cli_session *s)
{
    const char *progress = cli_value(&s->args, VERB_PROGRESS);
    return progress != NULL && strcmp(progress, "plain") == 0 &&
           !cli_has(&s->args, VERB_QUIET_BUILD);
}

static void say_build_log_command(struct cli_session *s, const char *service)
{
    static const enum cli_option sources[] = {CLI_SOURCE, CLI_ENV_FILE, VERB_FOLDER};
    for (size_t i = 0; i < MU_COUNT_OF(sources); i++) {
        if (cli_has(&s->args, sources[i])) {
            cli_hint(s, "To see the whole log, repeat the command with 'muster compose "
                        "--progress plain'.");
            return;
        }
    }
    cli_hint(s, "To see the whole log: muster compose -p %s --progress plain build %s",
             s->project + 1, service);
}

/* `result_options` make the builder identify its result. If the assumed `features` were
 * wrong, this corrects them, and fails without a message. */
static int run_build(struct cli_session *s,
                     const struct cli_build *build,
                     struct builder_features *features,
                     json_t *result_options)
{
    const char *service = cli_service_name(s, build->path);
    bool is_service = service != build->path;
    mu_auto_free char *doing =
        mu_xasprintf("Building %s", is_service ? service : build->tag);
    json_auto_t *words =
        json_pack("[ssss]", "build", "--platform", build->platform, "--force-rm");
    json_auto_t *end =
        json_pack("[ssss]", "-t", build->tag, "--", cli_text(build->order, "context"));
    json_t *options = json_object_get(build->order, "options");
    struct builder_run r = {
        .doing = doing,
        .words = words,
        .input = json_string_value(json_object_get(build->order, "inline")),
        .out_fd = -1,
        .echo = wants_whole_build_log(s) ? s : NULL,
        .is_quiet = true,
        .stages = build->stages};
    (void)json_array_extend(words, result_options);
    /* A builder outside the engine keeps its result, unless it gets --load. */
    if (features->has_load) {
        (void)json_array_append_new(words, json_string("--load"));
    }
    add_name_mark(words, build, build->tag);
    for (size_t i = 0; i < json_array_size(options); i++) {
        const char *word = json_string_value(json_array_get(options, i));
        if (strncmp(word, "--tag=", 6) == 0) {
            add_name_mark(words, build, word + 6);
        }
    }
    (void)json_array_extend(words, options);
    if (r.input != NULL) {
        (void)json_array_append_new(words, json_string("--file=-"));
    }
    (void)json_array_extend(words, end);
    int status = run_builder(s, &r);
    if (status == CLI_DONE) {
        return status;
    }
    end_stage(&r);
    if (features->is_assumed && s->interrupt.caught == 0) {
        ask_for_features(s, features);
        features->was_wrong = !features->has_load || !features->has_metadata_file;
    } else {
        features->was_wrong = false;
    }
    if (!features->was_wrong) {
        explain_builder_failure(s, &r);
    }
    if (!features->was_wrong && is_service && r.echo == NULL && r.spawn_errno == 0) {
        say_build_log_command(s, service);
    }
    cli_excerpt_release(&r.messages);
    return status;
}

/* With containerd's store, an image's id is the digest of its manifest. Some versions of
 * buildx report that digest only in the metadata file. */
static json_t *
find_reported_image(struct cli_session *s, const char *id_file, const char *metadata_file)
{
    json_auto_t *metadata = json_load_file(metadata_file, 0, NULL);
    const char *digest = cli_text(metadata, "containerimage.digest");
    json_t *image = digest[0] != '\0' ? cli_builder_find(s, digest) : NULL;
    mu_auto_free char *id = take_file_text(open(id_file, O_RDONLY | O_CLOEXEC));
    if (image != NULL || id == NULL) {
        return image;
    }
    id[strcspn(id, "\n")] = '\0';
    return cli_builder_find(s, id);
}

/* *out is NULL if the builder has reported no id that the engine knows. */
static int build_for_id(struct cli_session *s,
                        const struct cli_build *build,
                        struct builder_features *features,
                        json_t **out)
{
    /* Builders remove the files and create them again, so the directory is private. */
    char folder[] = "/tmp/muster-build-XXXXXX";
    *out = NULL;
    if (mkdtemp(folder) == NULL) {
        return CLI_DONE;
    }
    mu_auto_free char *id_file = mu_xasprintf("%s/id", folder);
    mu_auto_free char *metadata_file = mu_xasprintf("%s/metadata", folder);
    json_auto_t *options = json_pack("[ss]", "--iidfile", id_file);
    if (features->has_metadata_file) {
        (void)json_array_append_new(options,
                                    json_sprintf("--metadata-file=%s", metadata_file));
    }
    int status = run_build(s, build, features, options);
    if (status == CLI_DONE) {
        *out = find_reported_image(s, id_file, metadata_file);
    }
    (void)unlink(id_file); /* a failed build leaves neither file */
    (void)unlink(metadata_file);
    (void)rmdir(folder);
    return status;
}

/* The usual tag proves nothing. It may be of an earlier build, or of another pipeline. */
int cli_builder_build(struct cli_session *s, const struct cli_build *build, json_t **out)
{
    struct builder_features features = choose_builder(s);
    int status = build_for_id(s, build, &features, out);
    if (status != CLI_DONE && features.was_wrong) {
        status = build_for_id(s, build, &features, out);
    }
    if (status != CLI_DONE || *out != NULL) {
        return status;
    }
    /* A tag that no other build has identifies the result too, but takes another build.
     */
    mu_auto_free char *once = mu_xasprintf("%s:once-%" PRId64 "-%d", build->marks,
                                           rt_clock_wall_ms(), (int)getpid());
    json_auto_t *options = json_pack("[so]", "--tag", json_string_nocheck(once));
    features.is_assumed = false;
    status = run_build(s, build, &features, options);
    if (status == CLI_DONE && inspect_image(s, once, true, out) != CLI_DONE) {
        cli_error(
            s, "The build of %s has finished, but its image has not reached the engine.",
            build->tag);
        cli_hint(s, "Choose a builder that can load images, for example with "
                    "BUILDX_BUILDER=default.");
        return CLI_FAILED;
    }
    free(cli_builder_try(s, "Removing a tag", json_pack("[ss]", "rmi", once)));
    return status;
}

int cli_builder_save(struct cli_session *s, const char *id, int fd)
{
    json_auto_t *words = json_pack("[sss]", "save", "--", id);
    return run_builder(s, &(struct builder_run){
                              .doing = "Saving the image", .words = words, .out_fd = fd});
}

int cli_builder_tag(struct cli_session *s,
                    const char *id,
                    const char *name,
                    const char *marks)
{
    mu_auto_free char *mark = plug_mark_of_name(name);
    mu_auto_free char *marked = mu_xasprintf("%s%s", marks, mark);
    const char *const names[] = {marked, name};
    int status = CLI_DONE;
    for (size_t i = 0; status == CLI_DONE && i < MU_COUNT_OF(names); i++) {
        json_auto_t *words = json_pack("[ssss]", "tag", "--", id, names[i]);
        status = run_builder(s, &(struct builder_run){.doing = "Naming the image",
                                                      .words = words,
                                                      .out_fd = -1});
    }
    return status;
}

int cli_builder_push(struct cli_session *s, const char *name)
{
    mu_auto_free char *doing = mu_xasprintf("Pushing %s", name);
    json_auto_t *words = json_pack("[sss]", "push", "--", name);
    return run_builder(
        s, &(struct builder_run){.doing = doing, .words = words, .out_fd = -1});
}

/* The file has no name, so it goes with the process. /tmp is often in memory. */
int cli_builder_open_file(struct cli_session *s)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the command has one thread */
    const char *folder = getenv("TMPDIR");
    folder = folder != NULL && folder[0] != '\0' ? folder : "/var/tmp";
    mu_auto_free char *path = mu_xasprintf("%s/muster-image-XXXXXX", folder);
    int fd = mkostemp(path, O_CLOEXEC);
    if (fd < 0) {
        cli_error(s, "Cannot save the image in %s: %s. Set TMPDIR to another directory.",
                  folder, mu_strerror(-errno));
        return -1;
    }
    (void)unlink(path); /* this process has just made it */
    return fd;
}
