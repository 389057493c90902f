import { closeBrackets } from '@codemirror/autocomplete';
import { defaultKeymap, history, historyKeymap, indentWithTab, redo, undo } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import {
  HighlightStyle,
  bracketMatching,
  foldGutter,
  foldKeymap,
  indentUnit,
  syntaxHighlighting,
} from '@codemirror/language';
import { lintGutter, lintKeymap, setDiagnostics, type Diagnostic } from '@codemirror/lint';
import { highlightSelectionMatches, searchKeymap } from '@codemirror/search';
import { EditorState } from '@codemirror/state';
import {
  EditorView,
  drawSelection,
  highlightActiveLine,
  highlightActiveLineGutter,
  keymap,
  lineNumbers,
} from '@codemirror/view';
import { tags } from '@lezer/highlight';

import type { LiveNames } from './live-names.ts';
import { outlineOf, type OutlineItem } from './yaml-cursor.ts';
import { applyFix, fixesAt, yamlHelp } from './yaml-help.ts';

/** An error or warning at a position in the text. Lines and columns start at 1. */
export interface EditorDiagnostic {
  readonly line: number;
  readonly column: number;
  readonly severity: 'error' | 'warning';
  readonly message: string;
}

export interface EditorOptions {
  readonly parent: HTMLElement;
  readonly text: string;
  readonly label: string;
  readonly isReadOnly: boolean;
  readonly locale: 'en' | 'fr';
  /** Returns the current names of cluster objects, for completion. */
  readonly names: () => LiveNames;
  /** Returns the label of the quick fix for a misspelled key. */
  readonly fixLabel: (key: string) => string;
  /** Receives the outline, initially and after each change (debounced). */
  readonly onOutline: (items: readonly OutlineItem[]) => void;
  readonly onChange: (text: string) => void;
  /** Called on Ctrl+Enter or Cmd+Enter. */
  readonly onSubmit: () => void;
}

const OUTLINE_DEBOUNCE_MS = 300;

export interface Editor {
  readonly setText: (text: string) => void;
  readonly setDiagnostics: (diagnostics: readonly EditorDiagnostic[]) => void;
  readonly goTo: (line: number, column: number) => void;
  /** Selects from `anchor`, if given. */
  readonly goToOffset: (offset: number, anchor?: number) => void;
  readonly focus: () => void;
  readonly destroy: () => void;
}

const highlight = HighlightStyle.define([
  { tag: [tags.propertyName, tags.definition(tags.propertyName)], color: 'var(--accent)' },
  { tag: [tags.string, tags.special(tags.string)], color: 'var(--text)' },
  { tag: [tags.number, tags.bool, tags.null], color: 'var(--go)' },
  { tag: tags.comment, color: 'var(--muted)', fontStyle: 'italic' },
  { tag: [tags.meta, tags.labelName, tags.typeName], color: 'var(--warn)' },
  { tag: [tags.punctuation, tags.separator], color: 'var(--muted)' },
]);

const theme = EditorView.theme({
  '&': { height: '100%', backgroundColor: 'var(--bg)', color: 'var(--text)', fontSize: '13px' },
  '&.cm-focused': { outline: '2px solid var(--accent)', outlineOffset: '-2px' },
  '.cm-scroller': { fontFamily: 'var(--font-mono)', lineHeight: '20px' },
  '.cm-content': { caretColor: 'var(--accent)', padding: '8px 0' },
  '.cm-gutters': {
    backgroundColor: 'var(--surface)',
    color: 'var(--muted)',
    border: 'none',
    borderRight: '1px solid var(--line)',
  },
  '.cm-activeLine': { backgroundColor: 'color-mix(in oklab, var(--raised) 60%, transparent)' },
  '.cm-activeLineGutter': { backgroundColor: 'var(--raised)', color: 'var(--text)' },
  '.cm-cursor': { borderLeftColor: 'var(--accent)', borderLeftWidth: '2px' },
  '.cm-selectionBackground, &.cm-focused .cm-selectionBackground': {
    backgroundColor: 'color-mix(in oklab, var(--accent) 28%, transparent) !important',
  },
  '.cm-selectionMatch': { backgroundColor: 'color-mix(in oklab, var(--accent) 16%, transparent)' },
  '.cm-matchingBracket': { backgroundColor: 'color-mix(in oklab, var(--accent) 26%, transparent)' },
  '.cm-panels': { backgroundColor: 'var(--surface)', color: 'var(--text)', borderColor: 'var(--line)' },
  '.cm-panel input, .cm-panel button': {
    backgroundColor: 'var(--bg)',
    color: 'var(--text)',
    border: '1px solid var(--control)',
    borderRadius: '4px',
    backgroundImage: 'none',
  },
  '.cm-tooltip': {
    backgroundColor: 'var(--raised)',
    color: 'var(--text)',
    border: '1px solid var(--line)',
    borderRadius: '4px',
  },
  '.cm-diagnostic-error': { borderLeft: '3px solid var(--bad)' },
  '.cm-diagnostic-warning': { borderLeft: '3px solid var(--warn)' },
  '.cm-lintRange-error': {
    backgroundImage: 'none',
    borderBottom: '2px wavy var(--bad)',
    textDecoration: 'underline wavy var(--bad)',
  },
  '.cm-lintRange-warning': { backgroundImage: 'none', textDecoration: 'underline wavy var(--warn)' },
  '.cm-lint-marker-error': {
    content: 'none',
    backgroundColor: 'var(--bad)',
    borderRadius: '2px',
    width: '8px',
    height: '8px',
    margin: '6px 3px',
  },
  '.cm-lint-marker-warning': {
    content: 'none',
    backgroundColor: 'var(--warn)',
    borderRadius: '2px',
    width: '8px',
    height: '8px',
    margin: '6px 3px',
  },
  '.cm-foldPlaceholder': {
    backgroundColor: 'var(--raised)',
    border: '1px solid var(--line)',
    color: 'var(--muted)',
  },
});

function offsetOf(state: EditorState, line: number, column: number): number {
  const found = state.doc.line(Math.min(Math.max(1, line), state.doc.lines));
  return Math.min(found.from + Math.max(0, column - 1), found.to);
}

function toDiagnostic(
  state: EditorState,
  diagnostic: EditorDiagnostic,
  nameFix: EditorOptions['fixLabel'],
): Diagnostic {
  const from = offsetOf(state, diagnostic.line, diagnostic.column);
  const line = state.doc.lineAt(from);
  const word = /^[\w.-]+/.exec(state.doc.sliceString(from, line.to))?.[0].length ?? 1;
  const actions = diagnostic.severity === 'error' ? fixesAt(state.doc.toString(), from, nameFix) : [];
  return {
    from,
    actions,
    to: Math.min(line.to, from + Math.max(1, word)),
    severity: diagnostic.severity,
    message: diagnostic.message,
  };
}

/**
 * Creates a YAML editor in `parent`. Tab indents. Escape followed by Tab moves the focus out, as the label explains
 * (WCAG 2.1.2). Diagnostics appear in the gutter, as underlines and in a list.
 */
export function createEditor(options: EditorOptions): Editor {
  let tabMovesFocus = false;
  let outlineTimer: ReturnType<typeof setTimeout> | undefined;
  const scheduleOutline = (text: string) => {
    clearTimeout(outlineTimer);
    outlineTimer = setTimeout(() => {
      options.onOutline(outlineOf(text));
    }, OUTLINE_DEBOUNCE_MS);
  };
  scheduleOutline(options.text);
  const view = new EditorView({
    parent: options.parent,
    state: EditorState.create({
      doc: options.text,
      extensions: [
        lineNumbers(),
        foldGutter(),
        history(),
        drawSelection(),
        EditorState.allowMultipleSelections.of(true),
        indentUnit.of('  '),
        EditorState.tabSize.of(2),
        bracketMatching(),
        closeBrackets(),
        highlightActiveLine(),
        highlightActiveLineGutter(),
        highlightSelectionMatches(),
        yaml(),
        syntaxHighlighting(highlight),
        lintGutter(),
        theme,
        yamlHelp(options),
        EditorView.contentAttributes.of({
          'aria-label': options.label,
          'aria-readonly': String(options.isReadOnly),
          spellcheck: 'false',
          tabindex: '0',
        }),
        EditorState.readOnly.of(options.isReadOnly),
        keymap.of([
          {
            key: 'Mod-Enter',
            run: () => {
              options.onSubmit();
              return true;
            },
          },
          { key: 'Mod-.', run: applyFix },
          {
            key: 'Escape',
            run: () => {
              tabMovesFocus = true;
              return false;
            },
          },
          { key: 'Tab', run: () => tabMovesFocus },
          { key: 'Mod-y', run: redo },
          { key: 'Mod-z', run: undo },
          ...searchKeymap,
          ...historyKeymap,
          ...foldKeymap,
          ...lintKeymap,
          indentWithTab,
          ...defaultKeymap,
        ]),
        EditorView.domEventHandlers({
          keydown: (event, target) => {
            if (tabMovesFocus && event.key === 'Tab') {
              target.contentDOM.blur();
              return true;
            }
            if (event.key !== 'Escape') {
              tabMovesFocus = false;
            }
            return false;
          },
        }),
        EditorView.updateListener.of((update) => {
          if (update.docChanged) {
            const text = update.state.doc.toString();
            options.onChange(text);
            scheduleOutline(text);
          }
        }),
      ],
    }),
  });
  const goToOffset = (offset: number, from = offset) => {
    const { length } = view.state.doc;
    const head = Math.min(offset, length);
    view.dispatch({
      selection: { anchor: Math.min(from, length), head },
      effects: EditorView.scrollIntoView(head, { y: 'center' }),
    });
    view.focus();
  };
  return {
    goToOffset,
    setText: (text) => {
      if (view.state.doc.toString() !== text) {
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: text } });
      }
    },
    setDiagnostics: (diagnostics) => {
      view.dispatch(
        setDiagnostics(
          view.state,
          diagnostics.map((diagnostic) => toDiagnostic(view.state, diagnostic, options.fixLabel)),
        ),
      );
    },
    goTo: (line, column) => {
      goToOffset(offsetOf(view.state, line, column));
    },
    focus: () => {
      view.focus();
    },
    destroy: () => {
      clearTimeout(outlineTimer);
      view.destroy();
    },
  };
}
