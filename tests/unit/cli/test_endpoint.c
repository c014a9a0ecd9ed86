/* The endpoint to which a local engine pushes, as other local users can reach it. */
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "cli/fields.h"
#include "cli/images/archive.h"
#include "cli/images/export/endpoint.h"
#include "credentials/digest.h"
#include "os/beyond_posix.h"

#define ROOT "/v2/" CLI_ENDPOINT_REPOSITORY
/* Of "hello". */
#define HEX "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"
#define PUT_BLOB "PUT " ROOT "/blobs/uploads/blob?digest=sha256%3A" HEX

struct fixture {
    struct cli_endpoint e;
    int file;
    json_t *wanted;
};

static int open_fixture(void **state)
{
    static struct fixture f;
    assert_int_equal(digest_start(NULL), 0);
    f.file = os_scratch_file("blobs");
    assert_int_equal(write(f.file, "kept", 4), 4);
    f.wanted = json_pack("[{sssi}]", "digest", "sha256:" HEX, "size", 5);
    assert_true(cli_endpoint_open(&f.e, f.file, f.wanted));
    *state = &f;
    return 0;
}

static int close_fixture(void **state)
{
    struct fixture *f = *state;
    cli_endpoint_close(&f->e);
    json_decref(f->wanted);
    return close(f->file);
}

static int dial(const struct fixture *f)
{
    const struct sockaddr_in at = {.sin_family = AF_INET,
                                   .sin_port = htons(f->e.listeners.port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
    return fd;
}

/* Returns the status. `token` may be NULL. */
static int ask(struct fixture *f, const char *line, const char *token, const char *body)
{
    char response[256] = "";
    int fd = dial(f);
    mu_auto_free char *text = mu_xasprintf(
        "%s HTTP/1.1\r\nEmpty:\r\n%s: Bearer %s\r\nContent-Length: %zu\r\n\r\n%s", line,
        token != NULL ? "Authorization" : "Other", token != NULL ? token : "",
        strlen(body), body);
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
    while (!cli_endpoint_serve(&f->e, fd, 1000)) {
    }
    assert_true(recv(fd, response, sizeof(response) - 1, 0) > 12);
    assert_non_null(strstr(response, "Content-Length: 0\r\n"));
    assert_int_equal(close(fd), 0);
    return (response[9] - '0') * 100 + (response[10] - '0') * 10 + response[11] - '0';
}

static void nothing_works_without_the_token(void **state)
{
    struct fixture *f = *state;
    const char *lines[] = {"GET /v2/", "HEAD " ROOT "/blobs/sha256:" HEX, PUT_BLOB,
                           "POST " ROOT "/blobs/uploads/",
                           "PUT " ROOT "/manifests/latest"};
    mu_auto_free char *shorter = mu_xstrndup(f->e.token, strlen(f->e.token) - 1);
    const char *tokens[] = {NULL, "", shorter};
    for (size_t i = 0; i < MU_COUNT_OF(lines); i++) {
        for (size_t k = 0; k < MU_COUNT_OF(tokens); k++) {
            assert_int_equal(ask(f, lines[i], tokens[k], "hello"), 401);
        }
    }
    assert_int_equal(lseek(f->file, 0, SEEK_END), 4);
    assert_int_equal(json_object_size(f->e.manifests), 0);
    assert_int_equal(f->e.trusted_reads, 0);
}

static void only_a_wanted_blob_with_its_size_and_digest_is_taken(void **state)
{
    static const struct {
        const char *line, *body;
        int status;
    } rows[] = {
        {"\x16\x03\x01", "", 400},
        {"HEAD " ROOT "/blobs/sha256:00", "", 200},
        {"POST " ROOT "/blobs/uploads/", "", 202},
        {"PUT " ROOT "/blobs/uploads/blob?digest=sha256:00", "hello", 403},
        {PUT_BLOB, "hell", 400},
        {PUT_BLOB, "hello!", 400},
        {PUT_BLOB, "jello", 400},
        {"HEAD " ROOT "/blobs/sha256:" HEX, "", 404},
        {PUT_BLOB, "hello", 201},
        {PUT_BLOB, "jello", 403},
        {"GET " ROOT "/blobs/sha256:" HEX, "", 404},
        {"PUT " ROOT "/manifests/latest", "\xff", 400},
        {"PUT " ROOT "/manifests/latest", "{}", 201},
        {"GET " ROOT "/manifests/latest", "", 404},
    };
    struct fixture *f = *state;
    char bytes[6] = "";
    for (size_t i = 0; i < MU_COUNT_OF(rows); i++) {
        assert_int_equal(ask(f, rows[i].line, f->e.token, rows[i].body), rows[i].status);
    }
    assert_int_equal(
        pread(f->file, bytes, 6, cli_integer(json_array_get(f->wanted, 0), "at")), 5);
    assert_string_equal(bytes, "hello");
    assert_int_equal(json_object_size(f->e.manifests), 1);
}

static void an_endless_head_is_refused(void **state)
{
    struct fixture *f = *state;
    mu_auto_free char *line = mu_xasprintf("GET /%020000d", 0);
    assert_int_equal(ask(f, line, NULL, ""), 400);
}

static void idle_connections_do_not_keep_the_engine_out(void **state)
{
    struct fixture *f = *state;
    int idle[CLI_ENDPOINT_CONNECTIONS + 2];
    for (size_t i = 0; i < MU_COUNT_OF(idle); i++) {
        idle[i] = dial(f);
    }
    assert_int_equal(ask(f, PUT_BLOB, f->e.token, "hello"), 201);
    for (size_t i = 0; i < MU_COUNT_OF(idle); i++) {
        assert_int_equal(close(idle[i]), 0);
    }
}

static json_t *manifest_with(const char *layer_type)
{
    return json_sprintf("{\"config\":{\"digest\":\"sha256:" HEX "\",\"size\":5},"
                        "\"layers\":[{\"mediaType\":\"%s\",\"digest\":\"sha256:" HEX
                        "\",\"size\":5}]}",
                        layer_type);
}

static void a_push_must_describe_exactly_one_image(void **state)
{
    const struct fixture *f = *state;
    json_auto_t *manifests =
        json_pack("{ssso}", "index", "{\"manifests\":[]}", "attestation",
                  manifest_with("application/vnd.in-toto+json"));
    assert_null(cli_archive_of_manifests(f->file, manifests));
    (void)json_object_set_new(manifests, "amd64",
                              manifest_with("application/vnd.oci.image.layer.v1.tar"));
    json_auto_t *blobs = cli_archive_of_manifests(f->file, manifests);
    assert_int_equal(json_array_size(blobs), 2);
    (void)json_object_set_new(manifests, "arm64",
                              manifest_with("application/vnd.oci.image.layer.v1.tar"));
    assert_null(cli_archive_of_manifests(f->file, manifests));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_fixture, close_fixture)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(nothing_works_without_the_token),
        TEST(only_a_wanted_blob_with_its_size_and_digest_is_taken),
        TEST(an_endless_head_is_refused),
        TEST(idle_connections_do_not_keep_the_engine_out),
        TEST(a_push_must_describe_exactly_one_image),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
