import { defined } from '@skep/kernel';
import type { ContainerHook, ContainerHooks, PreStartStep } from '@skep/model';

import { isImageName } from '../builds/image-name.ts';
import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { valuesOf } from './environment.ts';
import type { StackContext } from './stack-context.ts';

type ComposeHook = NonNullable<ComposeService['post_start']>[number];
type ComposeStep = NonNullable<ComposeService['pre_start']>[number];

/** Converts `pre_start`, `post_start` and `pre_stop` to lifecycle hooks. */
export function toHooks(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): ContainerHooks | undefined {
  const read = (key: 'post_start' | 'pre_stop'): ContainerHook[] | undefined => {
    const hooks = service[key]?.map((hook, index) => toHook(hook, [...path, key, index], context));
    return hooks?.length === 0 ? undefined : hooks;
  };
  const steps = service.pre_start?.map((step, index) =>
    toStep(step, service, [...path, 'pre_start', index], context),
  );
  const hooks = defined<ContainerHooks>({
    preStart: steps?.length === 0 ? undefined : steps,
    postStart: read('post_start'),
    preStop: read('pre_stop'),
  });
  return Object.keys(hooks).length === 0 ? undefined : hooks;
}

function toHook(hook: ComposeHook, path: DocumentPath, context: StackContext): ContainerHook {
  const { command = [] } = hook;
  if (command.length === 0) {
    context.report({ severity: 'error', path, message: 'command is required in a lifecycle hook' });
  }
  return { command, ...processOf(hook, path, context) };
}

function toStep(
  step: ComposeStep,
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): PreStartStep {
  const command = step.command?.length === 0 ? undefined : step.command;
  // `docker compose config` repeats the service's image. Such a step follows a later update of that image.
  const isInherited = step.image === service.image && (step.user !== undefined || service.user === undefined);
  const image = step.image === '' || isInherited ? undefined : step.image;
  if (image !== undefined && !isImageName(image)) {
    const message = `"${image}" is not a valid image name; use a name such as busybox:1.37`;
    context.report({ severity: 'error', path: [...path, 'image'], message });
  }
  if (command === undefined && image === undefined) {
    const message =
      "this step runs the default command of the service's image, which must exit; set command or image";
    context.report({ severity: 'warning', path, message });
  }
  return defined<PreStartStep>({
    image: image && (context.builtImages.get(image) ?? image),
    command,
    ...processOf(step, path, context),
    perReplica: step.per_replica === true ? true : undefined,
  });
}

function processOf(
  hook: ComposeHook,
  path: DocumentPath,
  context: StackContext,
): Omit<ContainerHook, 'command'> {
  const env = [...valuesOf(hook.environment, [...path, 'environment'], context)];
  return defined({
    user: hook.user,
    privileged: hook.privileged === true ? true : undefined,
    workingDir: hook.working_dir,
    env: env.length === 0 ? undefined : env.map(([name, value]) => `${name}=${value}`),
  });
}
