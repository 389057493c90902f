import { autocompletion, type Completion, type CompletionResult } from '@codemirror/autocomplete';
import { forEachDiagnostic, type Action } from '@codemirror/lint';
import type { Extension } from '@codemirror/state';
import { EditorView, hoverTooltip, type Command } from '@codemirror/view';

import { helpOn, keyAt, suggestKeys, type KeyHelp } from '@skep/compose/keys';
import { settingHelpOf } from '@skep/model/setting-help';

import type { LiveNames } from './live-names.ts';
import { externalDeclaration, suggestionsAt, type Suggestion } from './yaml-completion.ts';
import { keyRangeAt } from './yaml-cursor.ts';

const HELP: Readonly<Record<'en' | 'fr', () => Promise<{ readonly keyHelp: KeyHelp }>>> = {
  en: () => import('@skep/compose/key-help-en'),
  fr: () => import('@skep/compose/key-help-fr'),
};

export interface YamlHelpOptions {
  readonly locale: 'en' | 'fr';
  readonly names: () => LiveNames;
}

/** Returns the CodeMirror extension for completion and for hover help on keys. */
export function yamlHelp({ locale, names }: YamlHelpOptions): Extension {
  let help: KeyHelp = {};
  void HELP[locale]().then(
    ({ keyHelp }) => {
      help = { ...keyHelp, ...settingHelpOf(locale) };
    },
    // The editor works without the help texts.
    () => undefined,
  );
  return [
    autocompletion({
      icons: false,
      override: [
        ({ state, pos, explicit }): CompletionResult | null => {
          const text = state.doc.toString();
          const found = suggestionsAt(text, pos, names());
          if (found === undefined || (!explicit && found.from === pos)) {
            return null;
          }
          const { from, to, items } = found;
          return { from, to, options: items.map((item, index) => toCompletion(item, index, help)) };
        },
      ],
    }),
    hoverTooltip((view, pos) => {
      const range = keyRangeAt(view.state.doc.toString(), pos);
      const key = range === undefined ? undefined : keyAt(range.path);
      const helpText = key === undefined ? undefined : helpOn(help, key.name);
      if (range === undefined || helpText === undefined) {
        return null;
      }
      return {
        pos: range.from,
        end: range.to,
        above: true,
        create: () => {
          const dom = document.createElement('div');
          dom.className = 'cm-key-help';
          dom.append(...withCode(helpText));
          return { dom };
        },
      };
    }),
    theme,
  ];
}

const theme = EditorView.theme({
  '.cm-key-help': {
    padding: '6px 10px',
    maxWidth: '44ch',
    fontFamily: 'var(--font-sans)',
    lineHeight: '18px',
  },
  '.cm-key-help code': { fontFamily: 'var(--font-mono)', color: 'var(--accent)' },
  '.cm-tooltip-autocomplete > ul > li[aria-selected]': {
    backgroundColor: 'color-mix(in oklab, var(--accent) 28%, transparent)',
    color: 'var(--text)',
  },
  '.cm-completionMatchedText': { textDecoration: 'none', color: 'var(--accent)' },
  '.cm-completionInfo': { maxWidth: '44ch', fontFamily: 'var(--font-sans)' },
});

/** Renders text between backticks as code. */
function withCode(helpText: string): Node[] {
  return helpText.split('`').map((part, index) => {
    if (index % 2 === 0) {
      return document.createTextNode(part);
    }
    const code = document.createElement('code');
    code.textContent = part;
    return code;
  });
}

function toCompletion(item: Suggestion, index: number, help: KeyHelp): Completion {
  const helpText = item.name === undefined ? undefined : helpOn(help, item.name);
  return {
    label: item.label,
    type: item.kind === 'key' ? 'property' : 'constant',
    // Preserves the order of the list. Match quality still takes precedence.
    boost: Math.max(-99, 50 - index),
    ...(helpText === undefined
      ? {}
      : {
          info: () => {
            const dom = document.createElement('div');
            dom.append(...withCode(helpText));
            return dom;
          },
        }),
    apply: (view, _completion, from, to) => {
      const { declares } = item;
      const text = view.state.doc.toString();
      const added =
        declares === undefined ? undefined : externalDeclaration(text, declares.section, declares.name);
      view.dispatch({
        changes: [
          { from, to, insert: item.insert },
          ...(added === undefined ? [] : [{ from: added.at, insert: added.insert }]),
        ],
        selection: {
          anchor:
            from + item.insert.length + (added !== undefined && added.at <= from ? added.insert.length : 0),
        },
        userEvent: 'input.complete',
      });
    },
  };
}

/** Returns the quick fixes for a misspelled key at an offset. `name` returns the button label. */
export function fixesAt(text: string, offset: number, name: (key: string) => string): readonly Action[] {
  const range = keyRangeAt(text, offset);
  return (range === undefined ? [] : suggestKeys(range.path)).map((key) => ({
    name: name(key),
    apply: (view, from) => {
      const current = keyRangeAt(view.state.doc.toString(), from);
      if (current !== undefined) {
        view.dispatch({
          changes: { from: current.from, to: current.to, insert: key },
          userEvent: 'input.fix',
        });
      }
    },
  }));
}

/** Applies the first quick fix on the cursor's line. */
export const applyFix: Command = (view) => {
  const line = view.state.doc.lineAt(view.state.selection.main.head);
  let first: (() => void) | undefined;
  forEachDiagnostic(view.state, ({ actions = [] }, from, to) => {
    const [action] = actions;
    if (action !== undefined && from >= line.from && from <= line.to) {
      first ??= () => {
        action.apply(view, from, to);
      };
    }
  });
  first?.();
  return first !== undefined;
};
