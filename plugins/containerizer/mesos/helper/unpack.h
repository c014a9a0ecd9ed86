/* `muster-container unpack DIR LAYER... -- [PROGRAM [ARGUMENT...]]` runs the program that
 * unpacks a layer of an image.
 *
 * It mounts an overlay of the layers below at DIR/root, in a mount namespace that ends
 * with the program. The program runs in DIR, and writes to "root" as if it unpacked a
 * whole image there. The kernel records the changes in DIR/upper, which is the new layer.
 * So only the kernel creates whiteouts and the attributes trusted.overlay.*, and the
 * layers below never change.
 *
 * Without a program, the exit status tells whether such a mount is possible. */
#ifndef NAT_HELPER_UNPACK_H
#define NAT_HELPER_UNPACK_H

#define NAT_UNPACK_MODE "unpack"

/* `args` begins with DIR, and ends with NULL. Returns an exit status. */
int nat_unpack(char **args);

#endif
