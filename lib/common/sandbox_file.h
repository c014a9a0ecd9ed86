/* Opens files below a directory whose content a task controls, such as its sandbox.
 *
 * The real path of the file must be below the real path of the directory. So neither ".."
 * nor a symbolic link can lead out of the directory. Any thread may call the function,
 * which blocks. */
#ifndef PLUG_SANDBOX_FILE_H
#define PLUG_SANDBOX_FILE_H

/* Open directory/path for reading. flags are added to those of open(2). Returns the
 * descriptor or a negative errno code. -ENOENT: the path cannot be followed to its end.
 * -EXDEV: the path leads out of the directory. */
int plug_open_below(const char *directory, const char *path, int flags);

#endif
