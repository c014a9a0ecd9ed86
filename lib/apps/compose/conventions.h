/* The labels, names and sizes that tell what belongs to a Compose project.
 *
 * Tasks, jobs and kept volumes have no description, so the CLI writes these too. Only the
 * files of this directory read them, and only for what no description states. Lint
 * enforces that. Pure. */
#ifndef PLUG_COMPOSE_CONVENTIONS_H
#define PLUG_COMPOSE_CONVENTIONS_H

#include <string.h>

#include <muster/compose.h>

/* With the value "false", a task gets no HOST and no port variables. Each service has
 * this label, but it is documented, so other apps may have it too. */
#define PLUG_LABEL_PORT_VARIABLES "MUSTER_PORT_VARIABLES"
/* Marks a service in the private form. */
#define PLUG_LABEL_PRIVATE "MUSTER_COMPOSE_PRIVATE"
/* Marks an app that only owns volumes. */
#define PLUG_LABEL_HOLDER "MUSTER_COMPOSE_HOLDER"
/* Marks a service whose file lets several instances write to the volumes that it borrows.
 */
#define PLUG_LABEL_WRITERS "MUSTER_COMPOSE_WRITERS"
/* The Compose name of the project of an app that only owns volumes. */
#define PLUG_LABEL_PROJECT "MUSTER_COMPOSE_PROJECT"
/* Begins a label whose value is the kind of a relative path, a blank and the path. */
#define PLUG_LABEL_PATH "MUSTER_COMPOSE_PATH_"
/* This and the name of a persistent volume make a label of its owner. The value is the
 * volume's key in the Compose file, a blank, and the name that Docker Compose gives it.
 * Without the label, the key is the persistent volume's name. */
#define PLUG_LABEL_VOLUME "MUSTER_COMPOSE_VOLUME_"

/* The first words of the names that cmp_store_name() makes: "WORD-TEXT-CHECKSUM". */
#define PLUG_NAME_OF_ANONYMOUS "at"
#define PLUG_NAME_OF_PIN "host"
#define PLUG_NAME_OF_DIRECTORY "dir"
#define PLUG_NAME_OF_FILE "file"
/* The first name of an anonymous volume, and its number after `up -V`. The result has the
 * form of such a name too. */
#define PLUG_NAME_OF_RENEWED "%s-%08u"

enum { PLUG_PIN_MB = 2 };

static inline bool plug_has_label_of_service(const struct mu_pairs *labels)
{
    const char *value = mu_pairs_get(labels, PLUG_LABEL_PORT_VARIABLES);
    return value != NULL && strcmp(value, "false") == 0;
}

static inline bool plug_has_made_name(const char *volume, const char *word)
{
    size_t len = strlen(word);
    if (strncmp(volume, word, len) != 0 || volume[len] != '-') {
        return false;
    }
    const char *checksum = strrchr(volume, '-') + 1;
    return strlen(checksum) == 8 && strspn(checksum, "0123456789abcdef") == 8;
}

/* Counts the renewals of an anonymous volume: 1 if `volume` is its name `first`, 2 after
 * one `up -V`, and 0 for another volume. */
static inline unsigned plug_volume_number(const char *volume, const char *first)
{
    if (strncmp(volume, first, strlen(first)) != 0) {
        return 0;
    }
    const char *rest = volume + strlen(first);
    if (rest[0] != '-' || strlen(rest + 1) != 8 || strspn(rest + 1, "0123456789") != 8) {
        return rest[0] == '\0';
    }
    unsigned number = 0;
    while (*++rest != '\0') {
        number = number * 10 + (unsigned)(*rest - '0');
    }
    return number;
}

/* The enum mu_compose_mount_kind of a persistent volume, as far as its name tells. */
static inline uint32_t plug_kind_of_made_name(const char *volume)
{
    if (plug_has_made_name(volume, PLUG_NAME_OF_PIN)) {
        return MU_COMPOSE_PIN;
    }
    if (plug_has_made_name(volume, PLUG_NAME_OF_DIRECTORY) ||
        plug_has_made_name(volume, PLUG_NAME_OF_FILE)) {
        return MU_COMPOSE_BOTH;
    }
    return plug_has_made_name(volume, PLUG_NAME_OF_ANONYMOUS) ? MU_COMPOSE_ANONYMOUS
                                                              : MU_COMPOSE_VOLUME;
}

#endif
