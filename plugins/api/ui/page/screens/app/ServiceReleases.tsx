/* The releases of its project that changed a Compose service. */
import { useRole } from "../../data/people";
import type { Order } from "../../data/projects";
import type { AppPage, ProjectPage, ProjectRelease } from "../../data/types";
import { useVersions } from "../../data/versions";
import { Fold } from "../../parts/basics";
import { useDialog } from "../../parts/dialog";
import { OutcomeMark } from "../../parts/releases";
import { releaseCreating, releaseOf, shownSteps } from "../../text/projects";
import { OrderDialog, StepList } from "../project/orders";
import { Releases } from "../project/Releases";
import { GoBack } from "./Versions";

/* The earlier releases whose version of the service is still stored. */
function OnlyThisService({ app, project: { id, releases = [] } }: { app: AppPage; project: ProjectPage }) {
  const { versions } = useVersions(app);
  const { dialog, open, close } = useDialog();
  const current = releaseOf(releases, app.id, app.version);
  const earlier = versions.flatMap((to) => {
    const release = releaseCreating(releases, app.id, to.version);
    return release === undefined || release === current ? [] : [{ to, release }];
  });
  const undoneBy = ({ number }: ProjectRelease) => (
    <>
      <p>This undoes these changes, and leaves the other services as they are:</p>
      <StepList project={id} steps={releases.filter((later) => later.number > number && !later.rolledBack).flatMap(shownSteps).filter((step) => step.id === app.id)} hasDetails />
    </>
  );
  return earlier.length === 0 ? null : (
    <div className="one-service">
      <Fold title="Roll back only this service">
        <ol className="plain versions">
          {earlier.map(({ to, release }) => (
            <li key={to.version} className="over">
              <span>Release {release.number}</span>
              <OutcomeMark release={release} />
              <span className="grow" />
              <button type="button" className="quiet" aria-label={`Roll back only this service to release ${release.number}`}
                onClick={() => open(<GoBack app={app} versions={versions} to={to} release={{ number: release.number, undone: undoneBy(release) }} onClose={close} />)}>Roll back</button>
            </li>
          ))}
        </ol>
      </Fold>
      {dialog}
    </div>
  );
}

export function ServiceReleases({ app, project }: { app: AppPage; project: ProjectPage }) {
  const { dialog, open, close } = useDialog();
  const mayChange = useRole("deployer", project.id) && project.mayChange;
  const onOrder = (order: Order) => open(<OrderDialog id={project.id} order={order} onClose={close} />);
  return (
    <Releases project={project} app={app.id} onOrder={mayChange ? onOrder : undefined}>
      {app.may_change !== false && <OnlyThisService app={app} project={project} />}
      {dialog}
    </Releases>
  );
}
