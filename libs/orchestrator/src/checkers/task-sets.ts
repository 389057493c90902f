import type { Service, StagedUpdate, Task } from '@skep/model';

/** Returns the record of a canary or blue-green update that has not switched yet. */
export function pendingStageOf(service: Service | undefined): StagedUpdate | undefined {
  const stage = service?.stagedUpdate;
  return stage !== undefined && stage.specVersion === service?.specVersion && stage.weight < 100
    ? stage
    : undefined;
}

/** A staged update has up to three sets of tasks, each with its own slots. All tasks of other services are live. */
export function taskSetOf(service: Service | undefined, { specVersion }: Task): 'live' | 'trial' | 'spare' {
  const stage = service?.stagedUpdate;
  if (stage === undefined) {
    return 'live';
  }
  if (stage.weight < 100 && stage.firstVersion <= specVersion && specVersion <= stage.specVersion) {
    return specVersion === service?.specVersion ? 'trial' : 'spare';
  }
  return specVersion < stage.liveVersion ? 'spare' : 'live';
}
