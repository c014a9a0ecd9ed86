/* Connects the image table (table.h) with the project: finds its users and their
 * permissions, and answers the questions of the two APIs and of the job scheduler. Loop
 * thread. */
#ifndef PRJ_IMAGES_USERS_H
#define PRJ_IMAGES_USERS_H

#include "interfaces/last_good_jobs.h"
#include "interfaces/projects.h"
#include "project.h"

/* The lists borrow from the project. Release them with MU_VEC_RELEASE(). */

/* Add the stored services and jobs, and then the removed services. */
void prj_images_list_users(const struct prj *p,
                           const struct prj_project *j,
                           struct prj_image_users *out);
/* Add the last definitions of the services that `down --volumes` has deleted. Their bind
 * mounts may still have data, so the next `up` needs their images. */
void prj_images_list_removed(const struct prj_project *j, struct prj_image_users *out);

/* Bring the table up to date with the survey. */
void prj_images_settle(const struct prj *p, struct prj_project *j);
/* `images` maps image names to digests. A user with such a name is added to out_refused
 * if the viewer may not change its image. The caller stores the book. */
void prj_images_pull(const struct prj *p,
                     struct prj_project *j,
                     const struct plug_viewer *v,
                     const struct mu_pairs *images,
                     struct mu_strings *out_refused);

/* See struct plug_project_calls. */
int prj_images_choose_for_app(void *prj,
                              const struct plug_image_question *q,
                              struct mu_app *given,
                              const struct mu_app *stored);
int prj_images_choose_for_job(void *prj,
                              const struct plug_image_question *q,
                              struct job *given,
                              const struct job *stored);
int prj_images_check_one_off(void *prj, const struct job *job, struct mu_buf *why);
void prj_images_each_former(void *prj, plug_definition_cb cb, void *arg);
/* See `digest` of struct job_last_good_calls. */
enum job_good prj_images_find_for_run(void *prj,
                                      const struct job *job,
                                      const struct mu_app *release,
                                      const char **digest);

#endif
