/* The reader of YAML and JSON files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "cli/documents/document.h"

struct row {
    const char *text, *wanted;
};

/* The result is the JSON of all documents, with ' for ", or the error. */
static void
check_bytes(const char *name, const char *data, size_t len, const char *wanted)
{
    struct cli_documents d = {0};
    struct mu_error err;
    MU_AUTO_BUF(got, 4096);
    int status = cli_documents_parse(name, data, len, 0, &d, &err);
    for (size_t i = 0; i < d.count; i++) {
        json_t *json = cli_node_json(&d.v[i]);
        mu_auto_free char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);
        for (const char *c = text; *c != '\0'; c++) {
            (void)mu_buf_putc(&got, *c == '"' ? '\'' : *c);
        }
        json_decref(json);
    }
    cli_documents_release(&d);
    bool is_right = status < 0 ? strncmp(wanted, name, strlen(name)) == 0 &&
                                     strncmp(err.text, wanted, strlen(wanted)) == 0
                               : strcmp(mu_buf_str(&got), wanted) == 0;
    if (!is_right) {
        fail_msg("%.200s\ngives %s\nand not %s", data,
                 status < 0 ? err.text : mu_buf_str(&got), wanted);
    }
}

static void check_rows(const char *name, const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        check_bytes(name, rows[i].text, strlen(rows[i].text), rows[i].wanted);
    }
}

static void scalars_mean_what_their_author_wrote(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"- no\n- 22:22\n- 010\n- 0400\n- 0x1f\n- 1_000\n- .inf\n- 2026-01-02",
         "['no','22:22','010','0400','0x1f','1_000','.inf','2026-01-02']"},
        {"a: [1, -2, 0.50, true, False, ~, null, '1', \"true\", !!str 2, !!int '3']",
         "{'a':[1,-2,0.5,true,false,null,null,'1','true','2',3]}"},
        {"env: {A: 1.10, B: 7, C: True, D: true, E: }\nargs: [1e3]",
         "{'env':{'A':'1.10','B':'7','C':'True','D':true,'E':null},'args':['1e3']}"},
        {"{\"env\": {\"A\": 1.10}, \"b\": \"\\ud83d\\ude00\\/\", \"c\": \"null\"}",
         "{'env':{'A':'1.10'},'b':'\U0001f600/','c':'null'}"},
        {"a: 123456789012345678901234", "{'a':'123456789012345678901234'}"},
        {"a: |\n  1\n1: x\nnull: y", "{'a':'1\\n','1':'x','null':'y'}"},
        {"a: say \u201chi\u201d \u2013 now\u00a0!\nb: '\u201c'",
         "{'a':'say \u201chi\u201d \u2013 now\u00a0!','b':'\u201c'}"},
        {"---\na: 1\n---\n# none\n---\nb: 2\n...\n", "{'a':1}{'b':2}"},
        {"# nothing", ""},
    };
    check_rows("f", rows, MU_COUNT_OF(rows));
    check_bytes("f.yml", "{a: b}", 6, "{'a':'b'}");
}

static void aliases_and_merges_are_resolved(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"- &a {x: 1, y: 1}\n- &b {y: 2, z: 2}\n- {w: 3, <<: [*a, *b], x: 3}",
         "[{'x':1,'y':1},{'y':2,'z':2},{'w':3,'y':1,'z':2,'x':3}]"},
        {"- &a {x: 1}\n- &b {<<: *a}\n- {<<: *b}", "[{'x':1},{'x':1},{'x':1}]"},
        {"- &a 1\n- &a 2\n- *a\n- {*a : 3}", "[1,2,2,{'2':3}]"},
        {"a: &n 1.10\nenv: {A: *n}", "{'a':1.1000000000000001,'env':{'A':'1.10'}}"},
        {"'<<': 1", "{'<<':1}"},
        {"a: &a\n  b: *a", "f:2:6: the alias *a stands inside its own anchor"},
        {"a: *.example", "f:1:4: * and & need the name"},
        {"a: *b", "f:1:4: no anchor &b"},
        {"<<: [{}, 1]", "f:1:10: << needs a map"},
        {"<<: {}\n<<: {}", "f:2:1: the key '<<' stands in line 1 already; write <<: ["},
    };
    check_rows("f", rows, MU_COUNT_OF(rows));
}

static void mistakes_get_their_cause_and_place(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {"a: 1\nb: 2\n'a': 3", "f:3:1: the key 'a' stands in line 1 already"},
        {"{\"a\": 1,\n \"a\": 2}", "f:2:2: the key 'a' stands in line 1 already"},
        {"{\"cpus\": 0,5}", "f:1:11: a comma inside a number"},
        {"[\"\\ud83d\"]", "f:1:2: this string has an invalid \\u escape"},
        {"a:\n\tb: 1", "f:2:1: a tab"},
        {"\u00e4:\n  b: 1\n\tc: 2", "f:3:1: a tab"},
        {"a: \u201cb\u201d", "f:1:4: a typographic quotation mark"},
        {"a: \u201cb: c\u201d", "f:1:4: a typographic quotation mark"},
        {"a:\n\u00a0\u00a0b: 1", "f:2:1: a no-break"},
        {"a:\u00a0b", "f:1:3: a no-break"},
        {"a: b\u200b", "f:1:5: an invisible character"},
        {"a:\n  \u2013 b", "f:2:3: a typographic dash"},
        {"a: 1\nb: caf\xe9", "f:2:7: not UTF-8"},
        {"a: 1\rb: caf\xe9", "f:2:7: not UTF-8"},
        {"a: \x1b", "f:1:4: a control character"},
        {"a: 'b\xc2\x85'", "f:1:6: a control character"},
        {"a: \"\\0\"", "f:1:4: a text cannot contain"},
        {"a: \"C:\\data\"", "f:1:7: a backslash"},
        {"a: 'b\nc: d\n", "f:1:4: this quotation mark is never closed"},
        {"a: 1\nb:2\nc: 3", "f:2:1: a colon and a space must follow"},
        {"a: b: c", "f:1:5: this colon cannot begin a value"},
        {"a:\n    b: 1\n  c: 2", "f:3:3: a key was expected"},
        {"a: [1, 2\nb: 3", "f:1:4: a comma or ] is missing"},
        {"a: {{ .Name }}", "f:1:5: a list or map cannot be a key"},
        {"a: ! test -e b", "f:1:4: this tag is not supported"},
        {"a: !reset", "f:1:4: this tag is not supported"},
        {"a: !!binary aGk=", "f:1:4: this tag is not supported"},
        {"```yaml\na: 1\n```", "f:1:1: a Markdown code fence"},
        {"a: 1\n<<<<<<< HEAD\nb: 2\n", "f:2:1: the mark of a merge conflict"},
    };
    check_rows("f", rows, MU_COUNT_OF(rows));
}

static void a_long_path_leaves_room_for_the_cause(void **state)
{
    (void)state;
    char path[400];
    struct cli_documents d;
    struct mu_error err;
    (void)snprintf(path, sizeof(path), "%0300d/f.yaml", 0);
    assert_int_equal(cli_documents_parse(path, "\ta", 2, 0, &d, &err), MU_E_INVALID);
    assert_non_null(
        strstr(err.text, "0/f.yaml:1:1: a tab; YAML is indented with spaces"));
}

static void files_of_any_editor_give_the_same(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "\ufeffa: |\r\n  x\r\n  y\r\nb:\t\u00e4\r\n\x1a",
        "a: |\r  x\r  y\rb: \u00e4",
        "a: |\r\r\n  x\r\r\n  y\r\r\n\ufeffb: \u00e4",
        "\t{\r\t\"a\"\r:\t\"x\\ny\\n\", \"b\": \"\u00e4\"}",
    };
    for (size_t i = 0; i < MU_COUNT_OF(texts); i++) {
        check_bytes("f.yaml", texts[i], strlen(texts[i]),
                    "{'a':'x\\ny\\n','b':'\u00e4'}");
    }
    check_bytes("f", "\xff\xfe-\0 \0\xe4\0\r\0\n\0", 12, "['\u00e4']");
}

static void
check_repeated(const char *head, const char *piece, int count, const char *wanted)
{
    MU_AUTO_BUF(text, 16 << 20);
    (void)mu_buf_puts(&text, head);
    for (int i = 0; i < count; i++) {
        (void)mu_buf_puts(&text, piece);
    }
    check_bytes("f", text.data, text.len, wanted);
}

static void input_past_a_limit_is_refused(void **state)
{
    (void)state;
    check_repeated("a: ", "[", 200000, "f:1:67: lists and maps are nested deeper than");
    check_repeated("", "[", 200000, "f:1:65: lists and maps are nested deeper than");
    check_repeated("- &a []\n", "- &b [*a]\n- &a [*b]\n", 40,
                   "f:64:7: lists and maps are");
    check_repeated("- &a [1, 2]\n", "- &b [*a, *a]\n- &a [*b, *b]\n", 20,
                   "f:17:11: the file has more than the limit of 500000 keys and values, "
                   "counting each alias");
    mu_auto_free char *long_text = mu_xasprintf("- &a %0100000d\n", 0);
    check_repeated(long_text, "- *a\n", 200,
                   "f:168:3: the file has more than the limit of 16 MiB");
    check_repeated(long_text, long_text, 90,
                   "f: the file is larger than the limit of 8 MiB");
    check_repeated("\n", "%TAG !a! b\n", 20, "f:18:1: too many lines begin with %TAG");
}

static void paths_of_the_masters_lead_to_places(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "{ \"fetch\": [0, {\"uri\": 1}],\n \"\u00e4\": {\"a\": 1, \"a/b.c\":\n 2}}",
        "{  fetch : [0, { uri : 1}],\n  \u00e4 : { a : 1,\"a/b.c\" :\n 2}}",
    };
    static const struct {
        const char *path;
        unsigned key_line, line, column;
        bool is_exact;
    } rows[] = {
        {"/", 1, 1, 1, true},
        {"/fetch(1)/uri", 1, 1, 24, true},
        {"fetch[1].uri", 1, 1, 24, true},
        {"/fetch(1)/missing", 1, 1, 16, false},
        {"/fetch(2)", 1, 1, 12, false},
        {"/fetcher", 1, 1, 1, false},
        {"/\u00e4/a/b.c", 2, 3, 2, true},
        {"/\u00e4/a/x", 2, 2, 13, false},
    };
    for (size_t t = 0; t < MU_COUNT_OF(texts); t++) {
        struct cli_documents d;
        assert_int_equal(
            cli_documents_parse("f.yaml", texts[t], strlen(texts[t]), 0, &d, NULL), 0);
        for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
            bool is_exact;
            const struct cli_node *n = cli_node_find(d.v, rows[i].path, &is_exact);
            assert_int_equal(n->key_place.line, rows[i].key_line);
            assert_int_equal(n->place.line, rows[i].line);
            assert_int_equal(n->place.column, rows[i].column);
            assert_int_equal(is_exact, rows[i].is_exact);
        }
        cli_documents_release(&d);
    }
}

static void compose_gets_its_tags_and_the_quoting(void **state)
{
    (void)state;
    const char *text = "a: !reset\nb: !override [010, '010']";
    struct cli_documents d;
    assert_int_equal(
        cli_documents_parse("f", text, strlen(text), CLI_COMPOSE_TAGS, &d, NULL), 0);
    const struct cli_node *b = cli_node_get(d.v, "b");
    assert_string_equal(cli_node_get(d.v, "a")->tag, "!reset");
    assert_string_equal(b->tag, "!override");
    assert_string_equal(b->children[0].text, "010");
    assert_true(!b->children[0].is_quoted && b->children[1].is_quoted);
    cli_documents_release(&d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scalars_mean_what_their_author_wrote),
        cmocka_unit_test(aliases_and_merges_are_resolved),
        cmocka_unit_test(mistakes_get_their_cause_and_place),
        cmocka_unit_test(a_long_path_leaves_room_for_the_cause),
        cmocka_unit_test(files_of_any_editor_give_the_same),
        cmocka_unit_test(input_past_a_limit_is_refused),
        cmocka_unit_test(paths_of_the_masters_lead_to_places),
        cmocka_unit_test(compose_gets_its_tags_and_the_quoting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
