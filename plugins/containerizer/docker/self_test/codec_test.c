/* See codec_test.h. */
#include "codec_test.h"

#include <jansson.h>

#include "containers/docker/text.h"
#include "inputs.h"
#include "interfaces/engine_test.h"

#define TEST_MOUNT "/agent"

char *dkr_encode_test_container(const char *image,
                                const char *dir,
                                const char *token,
                                const char *server)
{
    json_t *command =
        json_pack("[s,s,s,s,s*]", "/" DKR_TEST_BINARY, PLUG_ENGINE_TEST_MODE,
                  TEST_MOUNT "/" DKR_TEST_FILE, token, server);
    json_t *mount = json_pack("{s:s,s:s,s:s,s:b}", "Type", "bind", "Source", dir,
                              "Target", TEST_MOUNT, "ReadOnly", true);
    json_t *host = json_pack("{s:[o],s:s,s:[s],s:{s:s}}", "Mounts", mount, "NetworkMode",
                             server != NULL ? "bridge" : "none", "CapDrop", "ALL",
                             "LogConfig", "Type", "none");
    /* It has no DKR_LABEL_AGENT, because scripts count such containers as tasks. */
    json_auto_t *body =
        json_pack("{s:s,s:o,s:o}", "Image", image, "Cmd", command, "HostConfig", host);
    return body != NULL ? json_dumps(body, JSON_COMPACT) : NULL;
}

enum dkr_brand dkr_decode_brand(const char *body, size_t len)
{
    json_auto_t *info = json_loadb(body, len, 0, NULL);
    const char *os = json_string_value(json_object_get(info, "OperatingSystem"));
    const char *root = json_string_value(json_object_get(info, "DockerRootDir"));
    if (os != NULL && dkr_starts_with(os, "Docker Desktop")) {
        return DKR_BRAND_DESKTOP;
    }
    bool is_snap = (root != NULL && dkr_starts_with(root, "/var/snap/")) ||
                   (os != NULL && dkr_starts_with(os, "Ubuntu Core"));
    return is_snap ? DKR_BRAND_SNAP : DKR_BRAND_OTHER;
}
