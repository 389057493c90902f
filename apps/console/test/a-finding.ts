import type { FindingView } from '@skep/contract';

export function aFinding(kind: string, name: string, part: Partial<FindingView> = {}): FindingView {
  return {
    id: `${kind}:${name}`,
    check: `${kind}s`,
    subject: { kind, id: name, name },
    affects: [],
    severity: 'error',
    code: `${kind}.down`,
    headline: `${name} is down.`,
    next: 'Start it.',
    sinceMs: 1,
    evidence: [],
    ...part,
  };
}
