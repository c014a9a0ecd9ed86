/* The server's part of the handshake of WebSockets. */
#ifndef UI_PROOF_H
#define UI_PROOF_H

/* Base64 of a SHA-1 hash, with its NUL byte. */
enum { PROOF_SIZE = 29 };

/* Write the value of Sec-WebSocket-Accept that belongs to the browser's
 * Sec-WebSocket-Key. A key has 24 characters. Any further characters are ignored. */
void proof_of(const char *key, char out[PROOF_SIZE]);

#endif
