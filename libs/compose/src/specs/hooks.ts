import { defined } from '@skep/kernel';
import type { ContainerHook, ContainerHooks } from '@skep/model';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import { valuesOf } from './environment.ts';
import type { StackContext } from './stack-context.ts';

type ComposeHook = NonNullable<ComposeService['post_start']>[number];

/** Converts `post_start` and `pre_stop` to lifecycle hooks. */
export function toHooks(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): ContainerHooks | undefined {
  const read = (key: 'post_start' | 'pre_stop'): ContainerHook[] | undefined => {
    const hooks = service[key]?.map((hook, index) => toHook(hook, [...path, key, index], context));
    return hooks?.length === 0 ? undefined : hooks;
  };
  const hooks = defined<ContainerHooks>({ postStart: read('post_start'), preStop: read('pre_stop') });
  return Object.keys(hooks).length === 0 ? undefined : hooks;
}

function toHook(hook: ComposeHook, path: DocumentPath, context: StackContext): ContainerHook {
  const { command = [] } = hook;
  if (command.length === 0) {
    context.report({ severity: 'error', path, message: 'command is required in a lifecycle hook' });
  }
  const env = [...valuesOf(hook.environment, [...path, 'environment'], context)];
  return defined<ContainerHook>({
    command,
    user: hook.user,
    privileged: hook.privileged === true ? true : undefined,
    workingDir: hook.working_dir,
    env: env.length === 0 ? undefined : env.map(([name, value]) => `${name}=${value}`),
  });
}
