// Which registry repositories a project has shown that it may read. Nodes share their images without asking a registry.
import { imageRepositoryOf, imagesOf, type Service } from '@skep/model';
import { hasProjects, projectOf, type ReadTx, type WriteTx } from '@skep/store';

import { updateProject } from '../../core/commands/find-project.ts';
import { allCredentialsFor, credentialsFor } from '../images/credentials.ts';

const RECORDS_MAX = 1000;

export function repositoryOf(image: string): string {
  const { registry, repository } = imageRepositoryOf(image);
  return `${registry}/${repository}`;
}

/** It includes the shared credentials, so that a confirmation lapses when they are replaced, removed or no longer shared. */
function accessKeyOf(tx: ReadTx, project: string, image: string): string {
  const ids = credentialsFor(tx, { serviceId: '', project, image }).map(({ id }) => id);
  return [repositoryOf(image), ...ids].join(' ');
}

/** Whether a project may use an image without a request to its registry. Docker Hub's official images are all public. */
export function hasImageAccess(tx: ReadTx, project: string, image: string): boolean {
  return (
    repositoryOf(image).startsWith('docker.io/library/') ||
    tx.get('project', project)?.imageAccess?.includes(accessKeyOf(tx, project, image)) === true
  );
}

export function recordImageAccess(tx: WriteTx, project: string, image: string): void {
  if (!hasImageAccess(tx, project, image)) {
    const others = (tx.get('project', project)?.imageAccess ?? []).filter(
      (key) => key.split(' ')[0] !== repositoryOf(image),
    );
    updateProject(tx, project, {
      imageAccess: [accessKeyOf(tx, project, image), ...others].slice(0, RECORDS_MAX),
    });
  }
}

/** Whether the cluster stores credentials for an image that are not available to a project, so that the image may be private. */
function hasForeignCredentials(tx: ReadTx, project: string, image: string): boolean {
  const shared = credentialsFor(tx, { serviceId: '', project, image });
  return allCredentialsFor(tx, image).some((login) =>
    login.serviceId === undefined
      ? !shared.includes(login)
      : projectOf(tx, tx.get('service', login.serviceId)?.spec.name ?? '') !== project,
  );
}

/** Whether a service has no credentials for one of its images, apart from those of others. */
export function mayUseForeignImage({ id, spec }: Service, tx: ReadTx): boolean {
  const project = projectOf(tx, spec.name);
  return (
    hasProjects(tx) &&
    imagesOf(spec.task.container).some(
      (image) =>
        !hasImageAccess(tx, project, image) &&
        credentialsFor(tx, { serviceId: id, project, image }).length === 0 &&
        hasForeignCredentials(tx, project, image),
    )
  );
}
