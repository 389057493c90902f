import { orOmit, type DockerContainerCreate } from '@skep/docker-api';
import { defined } from '@skep/kernel';

import type { CommitConfig } from '../../engine/api/image-api.ts';
import { healthcheckOf } from './container-config.ts';
import { checkExposed } from './port.ts';

/** Converts the body of `POST /commit`. Its other fields describe a container and are not part of an image. */
export function commitConfigOf(body: DockerContainerCreate): CommitConfig {
  return defined<CommitConfig>({
    cmd: orOmit(body.Cmd),
    entrypoint: body.Entrypoint,
    env: body.Env,
    labels: body.Labels,
    user: orOmit(body.User),
    workingDir: orOmit(body.WorkingDir),
    stopSignal: orOmit(body.StopSignal),
    exposedPorts: body.ExposedPorts && checkExposed(Object.keys(body.ExposedPorts)),
    volumes: body.Volumes && Object.keys(body.Volumes),
    healthcheck: body.Healthcheck && healthcheckOf(body.Healthcheck),
    shell: orOmit(body.Shell),
    onBuild: orOmit(body.OnBuild),
  });
}
