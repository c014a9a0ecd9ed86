/* The interface "judge": a table without functions, which says that the extension runs.
 * It is no part of the stable ABI. */
#ifndef PLUG_JUDGE_H
#define PLUG_JUDGE_H

#define PLUG_JUDGE_INTERFACE "judge"

#endif
