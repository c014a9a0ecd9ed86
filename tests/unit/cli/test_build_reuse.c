/* The inputs of a build, and the choice among stored builds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/reuse/dependents.h"
#include "cli/images/reuse/dockerfile.h"
#include "cli/images/reuse/dockerignore.h"
#include "cli/images/reuse/hash.h"
#include "cli/images/reuse/history.h"
#include "cli/images/reuse/inputs.h"
#include "cli/images/reuse/kept_bases.h"
#include "kit/program_call.h"

static void dockerignore_excludes_only_what_every_builder_excludes(void **state)
{
    static const struct {
        const char *text, *path;
        bool excludes;
    } rows[] = {
        {"logs", "logs/a/b", true}, {"logs", "src/logs", false},
        {"logs", "logs2", false},   {" /./logs/ \r\n", "logs", true},
        {"#a", "#a", false},        {".", "a", false},
        {"*.md", "a.md", true},     {"*.md", "doc/a.md", false},
        {"**/*.md", "a.md", true},  {"**/*.md", "x/y/a.md", true},
        {"a/**", "a", false},       {"a/**", "a/b", true},
        {"*", ".env", true},        {"*.py[co]", "a.pyc", true},
        {"??", "\xc3\xa9", false},  {"*\n!src", "src/a", false},
        {"!src\n*", "src/a", true}, {"*\n! src\nsrc/a", "src/a", true},
        {"[!a]", "b", false},       {"*\n!**.go", "x/a.go", false},
        {"*\n!x/../a", "a", false},
    };
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct cli_dockerignore ignore;
        cli_dockerignore_parse(rows[i].text, &ignore);
        if (cli_dockerignore_excludes(&ignore, rows[i].path) != rows[i].excludes) {
            fail_msg("'%s' misjudges '%s'", rows[i].text, rows[i].path);
        }
        cli_dockerignore_release(&ignore);
    }
}

static void a_dockerfile_names_all_its_images_or_is_unknown(void **state)
{
    static const char *const rows[][2] = {
        {"from --platform=$BUILDPLATFORM a AS One\r\nFROM one\nFROM scratch", "a "},
        {"FROM node AS node", "node "},
        {"FROM \\\n# note\n  a:\\\n1", "a:1 "},
        {"ARG V=\"1\" GIVEN=2\nARG W=$V.0\nARG E\nFROM a:${W}-$GIVEN${E:-x}",
         "a:1.0-9x "},
        {"ARG V=1\nFROM a\nARG V=2\nFROM b:$V", "a b:1 "},
        {"FROM a\nCOPY --from=0 x y\nCOPY --from=z x y\nFROM a AS z", "a "},
        {"FROM a\nCOPY --from=b x y\nRUN --mount=type=bind,from=c,dst=/ ls", "a b c "},
        {"FROM a\nRUN python <<-'END'\nfrom os import x\n\tEND\nFROM b", "a b "},
        {"# syntax=docker/dockerfile:1\nFROM a\nADD x $HOME", "a "},
        {"FROM a\nADD --checksum=sha256:0 https://example.org/x /", "a "},
        {"FROM a\nADD https://example.org/x /", "?"},
        {"FROM a\nADD [\"git@example.org:x\",\"/\"]", "?"},
        {"FROM a\nADD $URL /", "?"},
        {"FROM a\nCOPY --from=$X x y", "?"},
        {"FROM a\nRUN cat <<END\nFROM b", "?"},
        {"ARG TARGETARCH\nFROM a:1$TARGETARCH", "?"},
        {"ARG V=1\nFROM a:${V", "?"},
        {"# escape=`\nFROM a", "?"},
        {"# syntax=other\nFROM a", "?"},
        {"FROM", "?"},
        {"", "?"},
    };
    json_auto_t *args = json_pack("{ss}", "GIVEN", "9");
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        struct mu_strings images = {0};
        MU_AUTO_BUF(names, 256);
        const char *obstacle = cli_dockerfile_images(rows[i][0], args, &images);
        for (size_t k = 0; k < images.count; k++) {
            (void)mu_buf_printf(&names, "%s ", images.v[k]);
        }
        assert_string_equal(obstacle != NULL ? "?" : mu_buf_str(&names), rows[i][1]);
        mu_strings_release(&images);
    }
}

static void run_shell(const char *directory, const char *script)
{
    const char *const argv[] = {"sh", "-ec", script, NULL};
    assert_int_equal(program_call(&(struct program_call){
                         .argv = argv, .dir = directory, .output_fd = 2, .errors_fd = 2}),
                     0);
}

/* Each call has another checkout. */
static struct cli_build_inputs inputs_after(const char *script, const char *option)
{
    char root[] = "/tmp/muster-inputs-XXXXXX";
    assert_non_null(mkdtemp(root));
    run_shell(
        root,
        "umask 022; mkdir -p c/logs more; cd c; echo FROM a >Dockerfile; echo 1 >app; ln "
        "-s app link; printf 'logs\\ntoken\\n!logs/keep' >.dockerignore; echo 1 >token");
    mu_auto_free char *context = mu_xasprintf("%s/c", root);
    run_shell(context, script);
    json_auto_t *order =
        json_pack("{sss[s++s++s++s*]}", "context", context, "options", "--file=", context,
                  "/Dockerfile", "--secret=id=t,src=", context, "/token",
                  "--build-context=more=", root, "/more", option);
    struct cli_build_inputs inputs;
    cli_build_inputs_read(order, &inputs);
    cli_build_inputs_release(&inputs);
    mu_auto_free char *removal = mu_xasprintf("rm -r %s", root);
    run_shell("/", removal);
    return inputs;
}

static void the_hash_changes_only_with_what_the_build_can_see(void **state)
{
    enum outcome { SAME, DIFFERS, UNKNOWN };
    static const struct {
        const char *script, *option;
        enum outcome outcome;
    } rows[] = {
        {"touch -d 2001-01-01 app", NULL, SAME},
        {"chmod -R a+w .", NULL, SAME},
        {"chmod -R go= .", NULL, SAME},
        {"echo 2 >logs/new", NULL, SAME},
        {"rmdir logs", NULL, SAME},
        {"echo 2 >token", NULL, SAME},
        {"", "--tag=x", SAME},
        {"", "--no-cache=true", SAME},
        {"echo 2 >app", NULL, DIFFERS},
        {"mv app apq", NULL, DIFFERS},
        {"chmod +x app", NULL, DIFFERS},
        {"chmod 600 app", NULL, DIFFERS},
        {"chmod g-r app", NULL, DIFFERS},
        {"chmod o+x app", NULL, DIFFERS},
        {"chmod o+w app", NULL, DIFFERS},
        {"mkdir empty", NULL, DIFFERS},
        {"ln -sf other link", NULL, DIFFERS},
        {"touch logs/keep", NULL, DIFFERS},
        {"touch ../more/x", NULL, DIFFERS},
        {"echo USER 1 >>Dockerfile", NULL, DIFFERS},
        {"", "--build-arg=A=1", DIFFERS},
        {"", "--target=x", DIFFERS},
        {"rm .dockerignore", NULL, UNKNOWN},
        {"touch Dockerfile.dockerignore", NULL, UNKNOWN},
        {"truncate -s 3G big", NULL, UNKNOWN},
        {"rm Dockerfile; mkfifo Dockerfile", NULL, UNKNOWN},
        {"", "--build-context=x=https://example.org/x.git", UNKNOWN},
    };
    const struct cli_build_inputs first = inputs_after("", NULL);
    (void)state;
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        const struct cli_build_inputs now = inputs_after(rows[i].script, rows[i].option);
        enum outcome known = digest_equal(&first.hash, &now.hash) ? SAME : DIFFERS;
        if ((now.obstacle != NULL ? UNKNOWN : known) != rows[i].outcome) {
            fail_msg("row %zu: %s", i, rows[i].script);
        }
    }
}

static json_t *add_stored(json_t *images, const char *repository, int built_ms)
{
    json_t *row = json_pack("{sssssosbs{s{si}}}", "repository", repository, "state",
                            "complete", "pushed", json_sprintf("%d", built_ms), "runs",
                            true, "build", "inputs", "d", built_ms);
    assert_int_equal(json_array_append_new(images, row), 0);
    return row;
}

static void only_the_newest_build_of_the_same_app_is_reused(void **state)
{
    json_auto_t *images = json_array();
    (void)state;
    add_stored(images, "shop/web", 1);
    json_t *newest = add_stored(images, "shop/web", 3);
    add_stored(images, "shop/web", 2);
    add_stored(images, "blog/web", 4);
    add_stored(images, "shop/worker", 5);
    assert_ptr_equal(cli_builds_find_stored(images, "shop/web", "d").image, newest);
    assert_null(cli_builds_find_stored(images, "shop/web", "e").image);
    (void)json_object_set_new(newest, "state", json_string("missing"));
    assert_null(cli_builds_find_stored(images, "shop/web", "d").image);
    (void)json_object_del(newest, "build"); /* as an older client pushes it */
    assert_null(cli_builds_find_stored(images, "shop/web", "d").image);
}

static void a_pinned_dockerfile_differs_only_in_its_images(void **state)
{
    static const char *const rows[][2] = {
        {"# syntax=docker/dockerfile:1\nFROM db:1\nRUN a  b",
         "# syntax=docker/dockerfile:1\nFROM db:1@D\nRUN a  b"},
        {"ARG V=1\r\nfrom --platform=$P \\\n# why\n  db:${V} AS a\r\nFROM other\n",
         "ARG V=1\r\nfrom --platform=$P db:1@D AS a\nFROM other\n"},
        {"FROM node AS node\nFROM node\nCOPY --from=node a b",
         "FROM node@D AS node\nFROM node\nCOPY --from=node a b"},
        {"FROM x\nCOPY --from=\"db:1\" [\"a  b\", \"c\"]",
         "FROM x\nCOPY --from=\"db:1@D\" [\"a  b\", \"c\"]\n"},
        {"FROM x\nRUN --mount=from=node,target=/n <<E\nFROM node\nE\n",
         "FROM x\nRUN --mount=from=node@D,target=/n <<E\nFROM node\nE\n"},
        {"FROM x\nADD http://a/b c\nFROM db:1\n",
         "FROM x\nADD http://a/b c\nFROM db:1@D\n"},
    };
    (void)state;
    json_auto_t *pins = json_pack("{ssss}", "db:1", "D", "node", "D");
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        mu_auto_free char *text = cli_dockerfile_pin(rows[i][0], NULL, pins);
        assert_string_equal(text, rows[i][1]);
    }
}

static json_t *base_digest(int version)
{
    return json_sprintf("sha256:%064d", version);
}

static json_t *add_built_on(json_t *images, const char *pushed, int version)
{
    json_t *row =
        json_pack("{sssss[]s{s{so}}}", "repository", "shop/db", "pushed", pushed,
                  "used_by", "build", CLI_REGISTRY_BASES, "db", base_digest(version));
    (void)json_array_append_new(images, row);
    return row;
}

static void assert_kept_base(const json_t *images, const json_t *current, int version)
{
    json_auto_t *pins = json_object(),
                *expected = json_pack("{so}", "db", base_digest(version));
    cli_bases_add_pulled(images, current, pins);
    cli_bases_add_kept(images, current, pins);
    assert_true(json_equal(pins, expected));
}

static void a_pulled_base_counts_until_it_has_been_deployed(void **state)
{
    (void)state;
    bool is_certain;
    json_auto_t *images = json_array();
    json_t *current = add_built_on(images, "1", 16),
           *newer = add_built_on(images, "2", 17);
    assert_ptr_equal(cli_bases_guess_current(images, "shop/db", &is_certain), newer);
    assert_false(is_certain);
    (void)json_object_set_new(current, "runs", json_true());
    assert_ptr_equal(cli_bases_guess_current(images, "shop/db", &is_certain), current);
    assert_kept_base(images, current, 16);
    (void)json_object_set_new(
        json_object_get(current, "build"), CLI_PULLED_BASES,
        json_pack("{soss}", "db", base_digest(17), "bad", "x\nRUN y"));
    assert_kept_base(images, current, 17);
    (void)json_array_append_new(json_object_get(newer, "used_by"),
                                json_string("/shop/db"));
    assert_kept_base(images, current, 16);
}

static void a_build_knows_all_that_build_on_it(void **state)
{
    static const struct {
        const char *tag, *recipe, *dependents;
    } rows[] = {
        {"base", "FROM os", "{\"mid\":false,\"db\":true}"},
        {"mid", "FROM base:latest", "{\"db\":true}"},
        {"db", "FROM os\nCOPY --from=mid a b", "null"},
        {"web", "FROM os", "null"},
    };
    (void)state;
    json_auto_t *wishes = json_array();
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        (void)json_array_append_new(
            wishes, json_pack("{sssssbs{ssss}}", "path", rows[i].tag, "tag", rows[i].tag,
                              "hasData", strcmp(rows[i].tag, "db") == 0, "build",
                              "context", "/", "inline", rows[i].recipe));
    }
    cli_dependents_note(wishes);
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        json_auto_t *expected = json_loads(rows[i].dependents, JSON_DECODE_ANY, NULL);
        const json_t *found = json_object_get(json_array_get(wishes, i), "dependents");
        assert_true(json_equal(found != NULL ? found : json_null(), expected));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dockerignore_excludes_only_what_every_builder_excludes),
        cmocka_unit_test(a_dockerfile_names_all_its_images_or_is_unknown),
        cmocka_unit_test(the_hash_changes_only_with_what_the_build_can_see),
        cmocka_unit_test(only_the_newest_build_of_the_same_app_is_reused),
        cmocka_unit_test(a_pinned_dockerfile_differs_only_in_its_images),
        cmocka_unit_test(a_pulled_base_counts_until_it_has_been_deployed),
        cmocka_unit_test(a_build_knows_all_that_build_on_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
