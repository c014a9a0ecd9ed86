/* Fuzzes the reading and translation of Compose files. NUL bytes cut the input into
 * compose.yaml, .env, and the content of every other file. The YAML that `muster convert`
 * prints for the result must be readable. */
#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include "base/alloc.h"
#include "base/check.h"
#include "cli/output/yaml_text.h"
#include "cli/translate/translate.h"

struct input {
    const char *data;
    size_t size;
};

static int read_part(void *arg, const char *path, struct mu_buf *out, bool *out_is_folder)
{
    const struct input *in = arg;
    const char *at = in->data, *end = at + in->size;
    int part = strcmp(path, "compose.yaml") == 0 ? 0 : strcmp(path, ".env") == 0 ? 1 : 2;
    *out_is_folder = strcmp(path, "folder") == 0;
    if (*out_is_folder) {
        return mu_buf_append(out, "a\0b", sizeof("a\0b"));
    }
    for (int i = 0; i < part; i++) {
        at = memchr(at, '\0', (size_t)(end - at));
        if (at == NULL) {
            return -ENOENT;
        }
        at++;
    }
    size_t left = (size_t)(end - at);
    return mu_buf_append(out, at, part < 2 ? strnlen(at, left) : left) < 0 ? -EFBIG : 0;
}

static unsigned find_part(void *arg, const char *path, struct mu_buf *out)
{
    (void)arg;
    return mu_buf_printf(out, "/shop/%s", path) < 0
               ? 0
               : S_IFREG | (strlen(path) % 2 == 0 ? 0755 : 0644);
}

/* A folder is empty, small or large, by the length of its path. */
static json_t *scan_part(void *arg, const json_t *folder)
{
    size_t len = json_string_length(json_object_get(folder, "folder"));
    (void)arg;
    return len % 3 == 0
               ? json_object()
               : json_pack("{s[s]si}", "files", "a", "bytes", len % 3 == 1 ? 1 : 1 << 20);
}

static bool choose_form(void *arg, const struct cmp_apps *all)
{
    const struct input *in = arg;
    (void)all;
    return in->size % 2 == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const environment[] = {"A=1", "EMPTY=", "BAD=\xff", "HOME=/h",
                                              NULL};
    struct input in = {(const char *)data, size};
    const struct cmp_world world = {&in,     read_part, find_part, environment,
                                    "/shop", scan_part, NULL};
    const char *path = "compose.yaml";
    const struct cmp_request request = {
        .paths = {&path, 1, 1}, .choose_form = choose_form, .arg = &in};
    struct cmp_result result;
    cmp_translate(&world, &request, true, &result);
    MU_ASSERT((result.stack.group == NULL) == (json_object_size(result.errors) > 0));
    if (result.stack.group != NULL) {
        MU_AUTO_BUF(text, CMP_MEMORY_MAX);
        struct cli_documents documents = {0};
        cli_yaml_text(result.stack.group, &text);
        int status = cli_documents_parse("out", text.data, text.len, 0, &documents, NULL);
        MU_ASSERT(status == 0 || status == MU_E_LIMIT);
        cli_documents_release(&documents);
    }
    cmp_result_release(&result);
    return 0;
}
