/* Prefixes of the keys of problems (<muster/problems.h>) that /muster/status treats in a
 * special way. */
#ifndef PLUG_PROBLEM_KEYS_H
#define PLUG_PROBLEM_KEYS_H

/* The text is about no fault. It goes to the member `advice`, and makes no alert. */
#define PLUG_KEY_ADVICE "advice/"
/* These two kinds come last in the status, because they often follow from others. */
#define PLUG_KEY_LAST_RUN "last-run/"
#define PLUG_KEY_SERVICES "services/"
/* No gateway serves the app, and the status makes an outage of that. The text is only the
 * name of the lost host. The cause is MU_CAUSE_EXPECTED or NULL. */
#define PLUG_KEY_NO_GATEWAY "no-gateway/"
/* The text is about a recent event. It goes to the field `notes`, and makes no alert. */
#define PLUG_KEY_NOTE "recent-event/"
/* A host's name follows. It explains the problems whose cause is that host. */
#define PLUG_KEY_HUNG_DISK "hung-disk/"
/* Only a cause, and no key. A host's name follows. The problem says that a disk of that
 * host is full or refuses writes. The first such problem counts like a hung disk. */
#define PLUG_CAUSE_FULL_DISK "full-disk/"
/* A host's name follows, and since_ms is the time of the restart. As a cause, it counts
 * only for a problem whose since_ms is close to that. While it explains no problem, the
 * text is a note. Only the status gets this key and this cause, and no survey. */
#define PLUG_KEY_ENGINE_RESTART "engine-restart/"

#endif
