/* Prefixes of the keys of problems (<muster/problems.h>) that /muster/status treats in a
 * special way. */
#ifndef PLUG_PROBLEM_KEYS_H
#define PLUG_PROBLEM_KEYS_H

/* The text is about no fault. It goes to the member `advice`, and makes no alert. */
#define PLUG_KEY_ADVICE "advice/"
/* Commands before 0.4.0 make these two kinds by themselves, so they do not get them. */
#define PLUG_KEY_LAST_RUN "last-run/"
#define PLUG_KEY_SERVICES "services/"
/* An app is down, or fails all requests. Its alert comes first, waits only for
 * --alerts_outage, and is hidden by no cause. */
#define PLUG_KEY_OUTAGE "outage/"
/* As the cause of an outage: it may be part of planned work, such as a reboot. So its
 * alert waits as long as that of any other problem. */
#define PLUG_CAUSE_EXPECTED "expected"

#endif
