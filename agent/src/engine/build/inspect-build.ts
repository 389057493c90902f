import type { BuildCall, BuildReport } from '../api/build-report.ts';
import { contextPaths, type BuildPlan } from '../dockerfile/build-plan.ts';
import { analyze, type Analysis } from '../dockerfile/checks/analysis.ts';
import { listTargets, outlineOf } from '../dockerfile/checks/outline.ts';
import { runChecks } from '../dockerfile/checks/run-checks.ts';
import { parseDockerfile, type Dockerfile } from '../dockerfile/parse-dockerfile.ts';
import { planBuild, type PlanOptions } from '../dockerfile/planner.ts';
import type { Build } from './session/build.ts';
import { openMainContext } from './sources/build-context.ts';

/** Plans a build, and runs the build checks if the client shows their warnings. */
export async function planWithChecks(
  build: Build,
  text: string,
  dockerfile: Dockerfile,
  options: PlanOptions,
): Promise<BuildPlan> {
  const { onWarnings } = build.request;
  if (onWarnings === undefined) {
    return planBuild(dockerfile, options);
  }
  const analysis = await analyze(dockerfile, options);
  const { warnings, violation } = runChecks(text, analysis, await ignorePatterns(build, analysis));
  onWarnings(warnings, text);
  const plan = requirePlan(analysis);
  if (violation !== undefined) {
    throw violation;
  }
  return plan;
}

/** Reports on a Dockerfile without running a step. */
export async function inspectBuild(
  build: Build,
  call: BuildCall,
  planOptions: PlanOptions,
): Promise<BuildReport> {
  const { dockerfile: text } = await openMainContext(build);
  const options = { ...planOptions, allowsHostNetwork: true };
  if (call === 'targets') {
    return { text, targets: listTargets(text, parseDockerfile(text)) };
  }
  if (call === 'outline') {
    const analysis = await analyze(parseDockerfile(text), options);
    return { text, outline: outlineOf(text, analysis, requirePlan(analysis)) };
  }
  try {
    const analysis = await analyze(parseDockerfile(text), {
      ...options,
      plansAllStages: options.target === '',
    });
    const { warnings, violation } = runChecks(text, analysis, await ignorePatterns(build, analysis));
    return { text, warnings, error: analysis.error ?? violation };
  } catch (error: unknown) {
    return { text, warnings: [], error };
  }
}

function requirePlan({ plan, error }: Analysis): BuildPlan {
  if (plan === undefined) {
    throw error;
  }
  return plan;
}

/** Requests the ignore file only if the build needs it anyway. */
async function ignorePatterns(
  { request: { source } }: Build,
  { plan }: Analysis,
): Promise<readonly string[]> {
  const isRead = source.kind === 'client' && plan !== undefined && contextPaths(plan, '').length > 0;
  return (isRead ? await source.ignorePatterns?.() : undefined) ?? [];
}
