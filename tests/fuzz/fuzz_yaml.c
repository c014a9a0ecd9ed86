/* Fuzzes the reader of YAML and JSON files. An error must name the file. What the reader
 * accepts must give the same value when it is written as JSON and read again. */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "cli/documents/document.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_document(const struct cli_node *root)
{
    json_t *json = cli_node_json(root);
    json_t *list = json_pack("[O]", json);
    char *text = json_dumps(list, JSON_COMPACT);
    assert(text != NULL); /* NULL: invalid UTF-8 */
    struct cli_documents again = {0};
    int status = cli_documents_parse("f.json", text, strlen(text), 0, &again, NULL);
    assert(status == 0 || status == MU_E_LIMIT);
    if (status == 0) {
        json_t *same = cli_node_json(again.v);
        assert(json_equal(same, list));
        json_decref(same);
    }
    for (size_t i = 0; i < root->count && i < 8; i++) {
        const struct cli_node *found = cli_node_find(root, root->children[i].text, NULL);
        assert(found->place.line > 0 && found->key_place.column > 0);
    }
    cli_documents_release(&again);
    free(text);
    json_decref(list);
    json_decref(json);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cli_documents d = {0};
    struct mu_error err = {0};
    int status = cli_documents_parse(size % 4 == 0 ? "f" : "f.yaml", (const char *)data,
                                     size, CLI_COMPOSE_TAGS, &d, &err);
    assert(status == 0 || status == MU_E_INVALID || status == MU_E_LIMIT);
    assert(status == 0 || (err.text[0] == 'f' && strchr(err.text, ':') != NULL));
    for (size_t i = 0; i < d.count; i++) {
        check_document(&d.v[i]);
    }
    cli_documents_release(&d);
    return 0;
}
