/* The JSON that masters and agents exchange. delivery.h describes the exchange.
 *
 *   ask     {"agent", "task", "nonce", "ticket", "versions": {SOURCE: VERSION}}
 *           Without "task", a gateway asks for the certificate of one host name.
 *   ticket  {"nonce", "ticket"}
 *   answer  {"values": {SOURCE: BASE64}}, or {"message"}
 *   key     {"key", "keys": [ID]}
 *   parcel  {"key", "sealed"}, see peers.h
 */
#ifndef SEC_CODEC_H
#define SEC_CODEC_H

#include <muster/buf.h>
#include <muster/task.h>

#define SEC_ASK_PATH "/api/v1/task-secrets"      /* on the leader */
#define SEC_TICKET_PATH "/api/v1/secrets-ticket" /* on an agent */
#define SEC_KEY_PATH "/muster/secrets-key"       /* on each master */
#define SEC_ROTATE_PATH SEC_KEY_PATH "/rotate"

enum { SEC_TOKEN_DIGITS = 32 }; /* of a nonce and of a ticket */

/* The members of all messages. A missing text is "" after decoding. */
struct sec_message {
    const char *agent, *task, *nonce, *ticket, *message, *key, *sealed;
    struct mu_strings keys;
    struct mu_pairs versions, values;
    void *tree; /* owns the decoded texts */
};

/* Write the members of an ask, a ticket or a parcel that are set. */
void sec_encode(struct mu_buf *out, const struct sec_message *m);
/* Returns false if the text is no such message. Release `out` in both cases. */
bool sec_decode(const char *text, size_t len, struct sec_message *out);
void sec_message_release(struct sec_message *m);

#endif
