/* RFC 6455, section 4.2.2: the server proves that it has understood the request, by a
 * SHA-1 hash of the browser's key. The hash protects no secret, so the speed and strength
 * of the hash do not matter. OpenSSL has SHA-1 too, but using it would add 2 MB of memory
 * to each idle master. */
#include "proof.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* The key and the GUID have 60 bytes. With the end mark and the length, they fill two
 * blocks. */
enum { KEY_LEN = 24, BLOCK = 64, BLOCKS = 2, HASH = 20 };

static uint32_t rotate(uint32_t v, unsigned bits)
{
    return v << bits | v >> (32 - bits);
}

static uint32_t read_word(const unsigned char *p)
{
    return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 | (uint32_t)p[2] << 8 | p[3];
}

/* Process one block of SHA-1. The variables have the names of RFC 3174, section 6.1. */
static void add_block(uint32_t h[5], const unsigned char *block)
{
    uint32_t w[80];
    for (size_t t = 0; t < 80; t++) {
        w[t] = t < 16 ? read_word(block + 4 * t)
                      : rotate(w[t - 3] ^ w[t - 8] ^ w[t - 14] ^ w[t - 16], 1);
    }
    uint32_t a = h[0], b = h[1], c = h[2], d = h[3], e = h[4];
    for (size_t t = 0; t < 80; t++) {
        uint32_t f = t < 20   ? ((b & c) | (~b & d)) + 0x5a827999
                     : t < 40 ? (b ^ c ^ d) + 0x6ed9eba1
                     : t < 60 ? ((b & c) | (b & d) | (c & d)) + 0x8f1bbcdc
                              : (b ^ c ^ d) + 0xca62c1d6;
        uint32_t next = rotate(a, 5) + f + e + w[t];
        e = d;
        d = c;
        c = rotate(b, 30);
        b = a;
        a = next;
    }
    h[0] += a;
    h[1] += b;
    h[2] += c;
    h[3] += d;
    h[4] += e;
}

static void hash(const char *text, unsigned char out[HASH])
{
    uint32_t h[5] = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0};
    unsigned char data[BLOCKS * BLOCK] = {0};
    size_t len = strlen(text);
    memcpy(data, text, len);
    data[len] = 0x80;
    data[sizeof(data) - 2] = (unsigned char)(len * 8 >> 8);
    data[sizeof(data) - 1] = (unsigned char)(len * 8);
    for (size_t i = 0; i < BLOCKS; i++) {
        add_block(h, data + i * BLOCK);
    }
    for (size_t i = 0; i < HASH; i++) {
        out[i] = (unsigned char)(h[i / 4] >> (24 - 8 * (i % 4)));
    }
}

void proof_of(const char *key, char out[PROOF_SIZE])
{
    static const char digits[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    char text[BLOCK];
    unsigned char sum[HASH + 1] = {0}; /* base64 takes 3 bytes at a time */
    (void)snprintf(text, sizeof(text), "%.*s258EAFA5-E914-47DA-95CA-C5AB0DC85B11",
                   KEY_LEN, key);
    hash(text, sum);
    for (size_t i = 0; i < PROOF_SIZE - 1; i++) {
        size_t at = i / 4 * 3;
        uint32_t bits =
            (uint32_t)sum[at] << 16 | (uint32_t)sum[at + 1] << 8 | sum[at + 2];
        out[i] = digits[bits >> (18 - 6 * (i % 4)) & 63];
    }
    out[PROOF_SIZE - 2] = '='; /* padding: the hash has 20 bytes, not 21 */
    out[PROOF_SIZE - 1] = '\0';
}
