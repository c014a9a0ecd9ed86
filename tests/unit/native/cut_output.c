#include "cut_output.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#include "base/alloc.h"

#define CUT_MARK "--max_sandbox_log_size]\n"

struct kept read_kept(const struct kit *k, const char *id)
{
    struct kept r = {0};
    mu_auto_free char *sandbox = kit_sandbox(k, id);
    mu_auto_free char *path = mu_xasprintf("%s/stdout", sandbox);
    FILE *f = fopen(path, "r");
    struct stat st;
    assert_non_null(f);
    assert_int_equal(fstat(fileno(f), &st), 0);
    r.size = st.st_size;
    char head[80] = "";
    (void)!fread(head, 1, sizeof(head) - 1, f);
    if (sscanf(head, "[muster: the output up to byte %lld was cut off]", &r.from) == 1) {
        r.text = calloc(1, (size_t)(r.size - r.from) + 1);
        assert_int_equal(fseek(f, (long)r.from, SEEK_SET), 0);
        assert_int_equal(fread(r.text, 1, (size_t)(r.size - r.from), f), r.size - r.from);
    }
    /* The supervisor frees the old blocks before it writes the mark that the caller looks
     * for. So the number of blocks is up to date if the mark was read above. */
    assert_int_equal(fstat(fileno(f), &st), 0);
    r.blocks = st.st_blocks * 512;
    fclose(f);
    return r;
}

void expect_newest(const struct kept *r, long last)
{
    char *line = strstr(r->text, CUT_MARK);
    assert_non_null(line);
    /* The first line may be incomplete. */
    line = strchr(strchr(line, '\n') + 1, '\n') + 1;
    long expected = strtol(line, NULL, 10);
    assert_true(expected > 1);
    for (; *line != '\0'; expected++) {
        assert_int_equal(strtol(line, &line, 10), expected);
        line++;
    }
    assert_int_equal(expected, last + 1);
}

void expect_bounded(struct kit *k, const char *id, const char *said, long last)
{
    while (strcmp(kit_output(k, id, "stderr"), said) != 0) {
        kit_pause(k, 20);
    }
    struct kept r = read_kept(k, id);
    while (r.text == NULL || strstr(r.text, CUT_MARK) == NULL ||
           r.size - r.from > (1 << 20)) {
        free(r.text);
        kit_pause(k, 20);
        r = read_kept(k, id);
    }
    expect_newest(&r, last);
    assert_in_range(r.size - r.from, 1 << 18, 1 << 20);
    assert_in_range(r.blocks, 0, (1 << 20) + (1 << 17));
    free(r.text);
}
