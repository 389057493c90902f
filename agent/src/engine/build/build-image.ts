import { assert, unwrap } from '@skep/kernel';
import { parsePlatform, platformFromNodeArch, shortDigest } from '@skep/oci';

import { contextPaths } from '../dockerfile/build-plan.ts';
import { parseDockerfile } from '../dockerfile/parse-dockerfile.ts';
import { contextName, findTarget, type PlanOptions } from '../dockerfile/planner.ts';
import { cacheKey } from './cache/cache-key.ts';
import { DeployedImages } from './deployed-images.ts';
import { exportImage, type ExportedImage } from './export-image.ts';
import { inputKeysOf, type BaseImage } from './input-keys.ts';
import { planWithChecks } from './inspect-build.ts';
import { memoized, type Build } from './session/build.ts';
import { CacheImport } from './solver/cache-import.ts';
import { Solver } from './solver/solver.ts';
import { resolveBaseImage } from './sources/base-images.ts';
import { openMainContext, openSource, type OpenedContext } from './sources/build-context.ts';

/** Parses, plans, solves and exports one build. */
export async function buildImage(build: Build): Promise<ExportedImage> {
  const { request, progress } = build;
  const { cacheFrom = [] } = request;
  const bases = new Map<string, Promise<BaseImage>>();
  const options = planOptions(build, bases);
  const { target, platform, hostPlatform } = options;
  const main = await openMainContext(build);
  const dockerfile = parseDockerfile(main.dockerfile);
  findTarget(dockerfile, target);
  request.onAccepted?.();

  const contexts = new Map(
    Object.entries(request.contexts ?? {}).map(([name, each]) => [contextName(name), each]),
  );
  const plan = await planWithChecks(build, main.dockerfile, dockerfile, options);

  const imported = new CacheImport(build);
  for (const name of new Set(request.noCache === true ? [] : cacheFrom)) {
    await imported.add(name, platform ?? hostPlatform);
  }
  const { directory } = main;
  const directories = new Map(directory === undefined ? [] : [['', Promise.resolve({ directory })]]);
  const context = (name: string): Promise<OpenedContext> =>
    memoized(directories, name, async () => {
      const source = name === '' ? request.source : contexts.get(name);
      assert(source !== undefined && source.kind !== 'image', 'a plan reads only contexts with files');
      return openSource(build, source, contextPaths(plan, name));
    });
  const resolved = await Promise.all(bases.values());
  const images = new Map(resolved.map(({ image }) => [image.id, image]));
  const solver = new Solver(build, plan, { context, images, imported });
  const sources = { dockerfile, plan, bases: resolved, inputs: solver.inputs };
  const deployed = request.deployedImages && new DeployedImages(build, await inputKeysOf(build, sources));
  const unchanged = await deployed?.findByInputs();
  if (unchanged !== undefined) {
    await progress.line(
      ` ---> Using the deployed image ${shortDigest(unchanged.id)}, because its inputs are unchanged`,
    );
    return { image: unchanged, isNew: false, epochMs: plan.epochMs };
  }
  const snapshot = await solver.solve();
  if (plan.unusedArgs.length > 0) {
    await progress.line(`[Warning] One or more build-args [${plan.unusedArgs.join(' ')}] were not consumed`);
  }
  return exportImage(build, plan, snapshot, deployed);
}

/** The planner's options for a build. `bases` collects the images that it resolves. */
export function planOptions(build: Build, bases = new Map<string, Promise<BaseImage>>()): PlanOptions {
  const { request } = build;
  const { target = '', platform: platformText = '', buildArgs = {} } = request;
  const hostPlatform = platformFromNodeArch(process.arch);
  const platform = platformText === '' ? undefined : unwrap(parsePlatform(platformText));
  return {
    target,
    hostPlatform,
    platform,
    buildArgs: new Map(Object.entries(buildArgs)),
    allowsHostNetwork: request.allowsHostNetwork === true || request.networkMode === 'host',
    contexts: new Map(
      Object.entries(request.contexts ?? {}).map(([name, each]) => [
        contextName(name),
        each.kind === 'image' ? each.reference : undefined,
      ]),
    ),
    resolveImage: async (name, imagePlatform) => {
      const resolve = async (): Promise<BaseImage> => ({
        name,
        image: await resolveBaseImage(build, name, imagePlatform),
      });
      return (await memoized(bases, cacheKey(name, imagePlatform), resolve)).image;
    },
  };
}
