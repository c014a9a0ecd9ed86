/* See resource_details.h. */
#include "views/resource_details.h"

#include <stdlib.h>
#include <string.h>

#include "kit/alloc.h"
#include "kit/json_members.h"

static int hex_digit(char c)
{
    static const char digits[] = "0123456789ABCDEF";
    const char *at = c != '\0' ? strchr(digits, c) : NULL;
    return at != NULL ? (int)(at - digits) : -1;
}

/* Cut the next value off *rest and decode its %XX escapes in place. Returns "" if nothing
 * is left. */
static char *next_value(char **rest, char separator)
{
    char *value = *rest;
    char *end = value + strcspn(value, (const char[]){separator, '\0'});
    *rest = *end == '\0' ? end : end + 1;
    *end = '\0';
    char *out = value;
    for (const char *p = value; *p != '\0'; p++) {
        int high = *p == '%' ? hex_digit(p[1]) : -1;
        int low = high >= 0 ? hex_digit(p[2]) : -1;
        *out++ = low >= 0 ? (char)(high * 16 + low) : *p;
        p += low >= 0 ? 2 : 0;
    }
    *out = '\0';
    return value;
}

/* Write the rest of a reservation: PRINCIPAL,KEY=VALUE,... This splits `rest` in
 * place. */
static void write_principal_and_labels(struct mu_jw *w, char *rest)
{
    plug_kv_nonempty(w, "principal", next_value(&rest, ','));
    if (rest[0] == '\0') {
        return;
    }
    plug_kv_object(w, "labels");
    plug_kv_array(w, "labels");
    while (rest[0] != '\0') {
        /* A comma inside a label is escaped, so the next plain comma ends the label. */
        char *end = rest + strcspn(rest, ",");
        char *next = *end == '\0' ? end : end + 1;
        *end = '\0';
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "key", next_value(&rest, '='));
        mu_jw_kv_string(w, "value", next_value(&rest, ','));
        mu_jw_object_end(w);
        rest = next;
    }
    mu_jw_array_end(w);
    mu_jw_object_end(w);
}

/* Find the first word NAME=VALUE with this name at or after *at, and move *at past that
 * word. Returns a copy of the value, which the caller frees, or NULL if there is no such
 * word. */
static char *find_word(const char **at, const char *name)
{
    size_t len = strlen(name);
    while (**at == ' ') {
        const char *word = *at + 1;
        *at = word + strcspn(word, " ");
        if (strncmp(word, name, len) == 0 && word[len] == '=') {
            return plug_copy(word + len + 1, (size_t)(*at - word) - len - 1);
        }
    }
    return NULL;
}

static void write_reservation(struct mu_jw *w, const char *type, char *value)
{
    mu_jw_object_begin(w);
    mu_jw_kv_string(w, "type", type);
    mu_jw_kv_string(w, "role", next_value(&value, ','));
    write_principal_and_labels(w, value);
    mu_jw_object_end(w);
}

static void write_reservations(struct mu_jw *w, const char *role, const char *details)
{
    bool is_made =
        strstr(details, " static=") != NULL || strstr(details, " dynamic=") != NULL;
    plug_kv_array(w, "reservations");
    if (!is_made) {
        /* A static reservation comes from the agent's flags and has only a role. */
        mu_jw_object_begin(w);
        mu_jw_kv_string(w, "type", "STATIC");
        mu_jw_kv_string(w, "role", role);
        mu_jw_object_end(w);
    }
    const char *at = details;
    char *value = find_word(&at, "static");
    if (value != NULL) {
        write_reservation(w, "STATIC", value);
        free(value);
    }
    for (at = details; (value = find_word(&at, "dynamic")) != NULL; free(value)) {
        write_reservation(w, "DYNAMIC", value);
    }
    mu_jw_array_end(w);
}

/* If the only reservation of a resource is dynamic, Mesos also writes this reservation as
 * the member `reservation`. This is the older format, from before Mesos could refine
 * (stack) reservations. */
static void write_old_reservation(struct mu_jw *w, const char *details)
{
    const char *at = details;
    char *value = find_word(&at, "dynamic");
    char *second = find_word(&at, "dynamic");
    if (value != NULL && second == NULL && strstr(details, " static=") == NULL) {
        char *rest = value;
        (void)next_value(&rest, ',');
        plug_kv_object(w, "reservation");
        write_principal_and_labels(w, rest);
        mu_jw_object_end(w);
    }
    free(value);
    free(second);
}

static void
write_source(struct mu_jw *w, const char *type, const char *member, char *root)
{
    plug_kv_object(w, "source");
    mu_jw_kv_string(w, "type", type);
    plug_kv_object(w, member);
    mu_jw_kv_string(w, "root", next_value(&root, ' '));
    mu_jw_object_end(w);
    mu_jw_object_end(w);
}

/* Returns true if the volume is shared. Then its principal begins with the byte 1. */
static bool write_volume(struct mu_jw *w, char *value)
{
    plug_kv_object(w, "persistence");
    mu_jw_kv_string(w, "id", next_value(&value, ','));
    const char *principal = next_value(&value, ',');
    bool is_shared = principal[0] == '\x01';
    plug_kv_nonempty(w, "principal", is_shared ? principal + 1 : principal);
    mu_jw_object_end(w);
    plug_kv_object(w, "volume");
    mu_jw_kv_string(w, "container_path", next_value(&value, ','));
    mu_jw_kv_string(w, "mode", strcmp(value, "ro") == 0 ? "RO" : "RW");
    mu_jw_object_end(w);
    return is_shared;
}

static void write_disk(struct mu_jw *w, const char *details)
{
    const char *at = details;
    char *path = find_word(&at, "path");
    at = details;
    char *mount = find_word(&at, "mount");
    at = details;
    char *volume = find_word(&at, "volume");
    if (path != NULL || mount != NULL || volume != NULL) {
        plug_kv_object(w, "disk");
        bool is_shared = volume != NULL && write_volume(w, volume);
        if (path != NULL) {
            write_source(w, "PATH", "path", path);
        } else if (mount != NULL) {
            write_source(w, "MOUNT", "mount", mount);
        }
        mu_jw_object_end(w);
        if (is_shared) {
            plug_kv_object(w, "shared");
            mu_jw_object_end(w);
        }
    }
    free(path);
    free(mount);
    free(volume);
}

void plug_write_details(struct mu_jw *w, const char *role)
{
    size_t len = strcspn(role, " ");
    const char *details = role + len;
    char *name = plug_copy(role, len);
    mu_jw_kv_string(w, "role", name);
    if (strcmp(name, "*") != 0) {
        write_old_reservation(w, details);
        write_reservations(w, name, details);
    }
    write_disk(w, details);
    free(name);
}
