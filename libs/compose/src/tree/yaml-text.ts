import { LineCounter, parseAllDocuments, type Document, type ScalarTag } from 'yaml';

import type { Budget } from '@skep/kernel/budget';
import { adviceFor, normalizeSpaces } from '@skep/kernel/pasted-yaml';

import {
  DIAGNOSTICS_MAX,
  type Finding,
  type SourceLocation,
  type Report,
} from '../diagnostics/diagnostics.ts';
import { LimitFinding } from '../diagnostics/limit-finding.ts';
import { TreeBuilder } from './tree-builder.ts';
import type { Tree } from './tree.ts';
import { TOO_DEEP, nodeProblems, type NodeProblem } from './yaml-nodes.ts';
import { TOKENS_MAX, spendOnTokens, tokenBudget } from './yaml-tokens.ts';

/** Compose files write file modes with a leading zero (`0440`), which is YAML 1.1 octal. */
const legacyOctal: ScalarTag = {
  tag: 'tag:yaml.org,2002:int',
  default: true,
  test: /^0[0-7]+$/,
  resolve: (text) => Number.parseInt(text, 8),
};

/** A parsed YAML file with source positions. Its documents are merged like multiple files. */
export class YamlText {
  readonly text: string;
  /** The file name. Absent for the main Compose file. */
  readonly file?: string;
  readonly documents: readonly Document[];
  readonly #lines = new LineCounter();

  /** @param tokens the budget that the file shares with others @throws LimitFinding */
  constructor(source: string, file?: string, tokens?: Budget) {
    const text = normalizeSpaces(source);
    this.text = text;
    if (file !== undefined) {
      this.file = file;
    }
    const mayExceed = tokens !== undefined || text.length > TOKENS_MAX;
    const exceeded = mayExceed ? spendOnTokens(text, tokens ?? tokenBudget()) : undefined;
    if (exceeded !== undefined) {
      const location = {
        ...(file !== undefined && { file }),
        position: () => ({ line: exceeded.line, column: 1 }),
      };
      throw new LimitFinding(exceeded.message, { path: [], place: { text: location, range: [0, 0] } });
    }
    const parsed = parseAllDocuments(text, {
      lineCounter: this.#lines,
      version: '1.2',
      customTags: (tags) => [legacyOctal, ...tags],
      prettyErrors: false,
      // The library's check is quadratic; nodeProblems finds duplicates in one pass.
      uniqueKeys: false,
      logLevel: 'silent',
    });
    this.documents = Array.isArray(parsed) ? parsed : [];
  }

  position(offset: number): { line: number; column: number } {
    const { line, col } = this.#lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  }

  syntaxErrors(): Finding[] {
    // The parser does not recover: further errors of a document are consequences of the first.
    const errors = this.documents.flatMap((document) => document.errors.slice(0, 1));
    const problems: readonly NodeProblem[] =
      errors.length > 0
        ? errors.map(({ code, message, pos }) => ({
            message: code === 'RESOURCE_EXHAUSTION' ? TOO_DEEP : adviceFor(this.text, pos[0], message),
            range: pos,
          }))
        : this.documents.flatMap((document) => nodeProblems(document));
    return problems
      .slice(0, DIAGNOSTICS_MAX)
      .map(({ message, range }) => ({ severity: 'error', path: [], message, place: { text: this, range } }));
  }

  /** Returns a tree per document. Requires that there are no syntax errors. @throws LimitFinding */
  trees(report: Report): Tree[] {
    const builder = new TreeBuilder(this);
    return this.documents.map((document) => {
      const tree = builder.build(document.contents);
      builder.problems.splice(0).forEach((problem) => report({ ...problem, path: [] }));
      return tree;
    });
  }

  start(): SourceLocation {
    return { text: this, range: [0, 0] };
  }
}
