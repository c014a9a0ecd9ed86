/* See settings.h. */
#include "rights/settings.h"

#include <ctype.h>

#include <muster/buf.h>

#include "apps/mounts/parameters.h"
#include "containers/docker_options.h"
#include "kit/alloc.h"
#include "os/beyond_posix.h"

#define WORD_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define GIVES_ROOT                                                                       \
    "root on each host that they choose, and with it the data and secrets of all groups"
#define MAY_GIVE_ROOT ". Assume that this leads to root on the hosts"

static const struct {
    const char *key;
    const char *parameters; /* of Docker; a list as in docker_options.h */
    const char *gives;
} setting_keys[] = {
    {"privileged", " privileged hook-privileged ", GIVES_ROOT},
    {"volumes", " ",
     "the data in this volume of Docker on each host, whichever group uses it"},
    {"driver_opts", " ",
     "all files of the disk, directory or server that these options name"},
    {"network_mode", " net network ",
     "all ports in that network, also those on its loopback address and those of other "
     "groups. They can read its traffic, and listen on its free ports"},
    {"networks", " ", "all containers and machines in that network"},
    {"cap_add", " cap-add ", "this capability in the hosts' kernel" MAY_GIVE_ROOT},
    {"devices", " device ",
     "full use of this device on each host. For a disk, that means all its files"},
    {"device_cgroup_rules", " device-cgroup-rule ",
     "all devices that the rule matches" MAY_GIVE_ROOT},
    {"gpus", " gpus ", "the GPUs of each host, which other groups may use too"},
    {"security_opt", " security-opt ", "a container with less confinement" MAY_GIVE_ROOT},
    {"pid", " pid join-pid share-pid ",
     "the processes outside the container, to see and to kill" MAY_GIVE_ROOT},
    {"ipc", " ipc join-ipc share-ipc ",
     "the shared memory of processes outside the container"},
    {"uts", " uts ",
     "the host's name, which they can change with the capability SYS_ADMIN"},
    {"userns_mode", " userns ",
     "the hosts' own user ids, also where the engine would map them"},
    {"cgroup", " cgroupns ", "a view of the control groups of all containers"},
    {"cgroup_parent", " cgroup-parent ", "the memory and CPU time of that control group"},
    {"runtime", " runtime ",
     "all that this runtime gives to a container, such as devices"},
    {"sysctls", " sysctl ",
     "this setting of the kernel, which may affect the whole host"},
    {"ulimits", " ulimit ", "a priority that can starve all other processes of a host"},
    {"oom_score_adj", " oom-score-adj ",
     "the memory of other groups, whose processes the kernel kills first"},
    {"oom_kill_disable", " oom-kill-disable ",
     "a container that can use up a host's memory without being killed"},
    {"mac_address", " mac-address ",
     "the traffic of a container that has the same address"},
    {"logging.driver", " log-driver ",
     "a way to write to that log service in the host's name"},
    {"logging.options", " log-opt ",
     "any value for this option. The host itself then uses the address or the file that "
     "they name"},
    {"labels", " label l ",
     "a say in the configuration of the proxy that reads such labels, and so the sites "
     "of other groups there"},
    {"container_name", " ",
     "this name in Docker on each host. A script there that uses the name reaches their "
     "container"},
    /* Compose has no key for the rest. */
    {"parameter", " ", "all that this option of the container gives" MAY_GIVE_ROOT},
};

static bool setting_begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static bool setting_ends(const char *text, const char *end)
{
    return strlen(text) >= strlen(end) &&
           strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* ---- names ---- */

char *plug_setting_format(const char *key, const char *value)
{
    size_t len = strlen(value);
    const char *mode = "";
    if (strcmp(key, "cap_add") == 0) {
        char *setting = plug_format("cap_add=%s",
                                    value + (strncasecmp(value, "CAP_", 4) == 0 ? 4 : 0));
        for (char *c = setting + strlen(key); *c != '\0'; c++) {
            *c = (char)toupper((unsigned char)*c);
        }
        return setting;
    }
    /* One label of Traefik gives as much as all of them. */
    if (strcmp(key, "labels") == 0 && strncasecmp(value, "traefik.", 8) == 0) {
        return plug_strdup("labels=traefik.*");
    }
    if (plug_option_is_in(" volumes devices ", key)) {
        /* The place in the container gives nothing. */
        len = strcspn(value, ":");
        while (len > 1 && value[len - 1] == '/') {
            len--;
        }
        mode = strcmp(key, "volumes") == 0 && setting_ends(value, ":ro") ? ":ro" : "";
    } else if (plug_option_is_in(" labels logging.options ulimits ", key)) {
        len = strcspn(value, "=");
    }
    return plug_format("%s=%.*s%s", key, (int)len, value, mode);
}

/* Returns NULL unless the parameter mounts a named volume as the CLI writes it. */
static char *setting_of_mount(const char *key, const char *value)
{
    PLUG_AUTO_MOUNT_PARAMETER p = {0};
    if (!plug_mount_parameter_parse(key, value, &p) || p.from_source[0] == '\0') {
        return NULL;
    }
    size_t name_len = strspn(p.from_source, WORD_LETTERS "_.-");
    if (!p.has_options && strlen(p.source) == name_len) {
        return plug_format("volumes=%s%s", p.source, p.is_writable ? "" : ":ro");
    }
    /* Refusals end in the logs of pipelines, so this form has no value to approve. */
    bool has_password = os_find_caseless(p.from_source + name_len, "pass") != NULL ||
                        os_find_caseless(p.from_source + name_len, "secret") != NULL;
    return plug_format("driver_opts=%s", has_password ? "" : p.from_source);
}

char *plug_setting_of_parameter(const char *key, const char *value)
{
    if (plug_option_is_in(" join-pid join-ipc share-pid share-ipc ", key)) {
        return plug_format("%s=service:%s", strrchr(key, '-') + 1, value);
    }
    for (size_t i = 0; i < PLUG_COUNT_OF(setting_keys); i++) {
        if (plug_option_is_in(setting_keys[i].parameters, key)) {
            return plug_setting_format(setting_keys[i].key, value);
        }
    }
    char *mount = setting_of_mount(key, value);
    return mount != NULL ? mount
                         : plug_format("parameter=%s=%s", key + strspn(key, "-"), value);
}

char *plug_setting_widen(const char *setting)
{
    return plug_copy(setting,
                     strcspn(setting, setting_begins(setting, "volumes=") ? ":" : ""));
}

char *plug_setting_command(const char *app_id, const char *setting)
{
    MU_AUTO_BUF(out, SIZE_MAX / 2);
    const char *quote =
        setting[strspn(setting, WORD_LETTERS "_.-=/:,")] != '\0' ? "'" : "";
    (void)mu_buf_printf(&out, "muster approval add %s %s", app_id + 1, quote);
    for (const char *c = setting; *c != '\0'; c++) {
        (void)(*c == '\'' ? mu_buf_puts(&out, "'\\''") : mu_buf_putc(&out, *c));
    }
    return plug_format("%s%s", mu_buf_str(&out), quote);
}

/* With a second word, /shop could take shop-eu-db from /shop-eu. */
bool plug_is_own_container_name(const char *app_id, const char *name)
{
    const char *end = strrchr(app_id, '/');
    for (const char *at = app_id + 1; at < end; at++, name++) {
        bool is_gap = (*at == '-' || *at == '/') && (*name == '-' || *name == '_');
        if (*at != *name && !is_gap) {
            return false;
        }
    }
    return end > app_id &&
           (name[0] == '\0' || ((name[0] == '-' || name[0] == '_') &&
                                name[1 + strspn(name + 1, WORD_LETTERS)] == '\0'));
}

/* No id has an underscore, so the names of two groups never meet. */
char *plug_own_volume_name(const char *app_id, const char *key)
{
    char *name =
        plug_format("muster%.*s__%s", (int)(strrchr(app_id, '/') - app_id), app_id, key);
    for (char *c = name; (c = strchr(c, '/')) != NULL;) {
        *c = '_';
    }
    return name;
}

/* ---- what they give ---- */

static const char *path_gives(const char *value)
{
    static const char *const systems[] = {
        "/bin/", "/boot/", "/dev/", "/etc/", "/lib/",     "/proc/",    "/root/",
        "/run/", "/sbin/", "/sys/", "/usr/", "/var/lib/", "/var/run/", "/var/spool/"};
    mu_auto_free char *path = plug_format("%.*s/", (int)strcspn(value, ":"), value);
    /* A socket takes orders through a read-only mount too. */
    if (setting_ends(path, "/docker.sock/") ||
        plug_option_is_in(" // /run/ /var/ /var/run/ ", path)) {
        return GIVES_ROOT;
    }
    bool is_of_system = strstr(path, "/.") != NULL || strstr(path, "//") != NULL;
    for (size_t i = 0; i < PLUG_COUNT_OF(systems); i++) {
        is_of_system |= setting_begins(path, systems[i]);
    }
    if (is_of_system) {
        return "the files and sockets at this path of each host's system" MAY_GIVE_ROOT;
    }
    return setting_ends(value, ":ro")
               ? "all files at this path of each host, to read as root, and all sockets "
                 "there"
               : "all files at this path of each host, to read and to change as root. A "
                 "link or a program that they leave there can give them the host, if "
                 "anything else uses it";
}

const char *plug_setting_gives(const char *setting)
{
    size_t len = strcspn(setting, "=");
    const char *value = setting + len + (setting[len] == '=');
    bool is_line = value[0] != '\0' && strlen(setting) <= PLUG_SETTING_MAX;
    for (const char *c = value; *c != '\0'; c++) {
        is_line &= !iscntrl((unsigned char)*c);
    }
    bool is_relative =
        setting_begins(setting, "volumes=") && strchr(".~", value[0]) != NULL;
    if (!is_line || is_relative) {
        return NULL;
    }
    if (setting_begins(setting, "volumes=/")) {
        return path_gives(value);
    }
    if (plug_option_is_in(" cap_add=ALL cap_add=SYS_ADMIN cap_add=SYS_MODULE "
                          "cap_add=SYS_RAWIO cap_add=DAC_READ_SEARCH ",
                          setting)) {
        return GIVES_ROOT;
    }
    if (strcmp(setting, "cap_add=NET_ADMIN") == 0) {
        return "the addresses, routes and firewall of the service's network, and more of "
               "the kernel to attack. With network_mode=host, that is the host's network";
    }
    mu_auto_free char *key = plug_copy(setting, len);
    for (size_t i = 0; i < PLUG_COUNT_OF(setting_keys); i++) {
        if (strcmp(key, setting_keys[i].key) == 0) {
            return setting_keys[i].gives;
        }
    }
    return NULL;
}
