import { readFileSync } from 'node:fs';

export interface CodeBlock {
  /** The heading of the section that contains it. */
  readonly section: string;
  readonly language: string;
  readonly text: string;
}

/** Returns the fenced code blocks of a page, given by its path in the repository. */
export function readCodeBlocks(page: string): CodeBlock[] {
  return codeBlocksOf(readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8'));
}

/** Returns the fenced code blocks of a text. A block in a list item loses its indentation. */
export function codeBlocksOf(markdown: string): CodeBlock[] {
  let section = '';
  return [...markdown.matchAll(/^#+ (.*)$|^( *)```(\w*)\n([\s\S]*?)^ *```/gm)].flatMap(
    ([, heading, indent = '', language = '', text = '']) => {
      section = heading ?? section;
      return heading === undefined
        ? [{ section, language, text: text.replace(new RegExp(`^${indent}`, 'gm'), '') }]
        : [];
    },
  );
}

/** Returns the curl commands of the manual's page on clients. */
export function readCurlExamples(): string[] {
  return readCodeBlocks('docs/clients.md').flatMap(({ text }) =>
    text.split('\n').filter((line) => line.startsWith('curl ')),
  );
}
