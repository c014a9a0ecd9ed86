/* The processors of hosts, in the words of images: "linux/amd64". The extension
 * `supplies` collects those of the agents. Its interface is no part of the stable ABI.
 * Loop thread. */
#ifndef PLUG_PLATFORMS_H
#define PLUG_PLATFORMS_H

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

struct plug_platform {
    char s[80]; /* "": unknown */
};

static inline struct plug_platform plug_own_platform(void)
{
    /* Beginnings of the kernel's names. All other names are the same for images. */
    static const char *const names[][2] = {
        {"x86_64", "amd64"}, {"aarch64", "arm64"}, {"arm", "arm"}, {"i686", "386"}};
    struct utsname u = {0};
    (void)uname(&u); /* fails only for a bad pointer */
    const char *name = u.machine;
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strncmp(u.machine, names[i][0], strlen(names[i][0])) == 0) {
            name = names[i][1];
        }
    }
    struct plug_platform own;
    (void)snprintf(own.s, sizeof(own.s), "linux/%s", name);
    return own;
}

/* On the leader: the platform that an agent has last told, or NULL. */
#define PLUG_PLATFORMS_INTERFACE "platforms"
struct plug_platforms_calls {
    uint32_t struct_size;
    const char *(*of_agent)(void *instance, const char *agent_id);
};

#endif
