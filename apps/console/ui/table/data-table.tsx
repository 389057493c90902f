'use client';

import clsx from 'clsx';
import { ArrowDown, ArrowUp } from 'lucide-react';
import { useRouter } from 'next/navigation';
import {
  Fragment,
  memo,
  useCallback,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
  type KeyboardEvent,
  type ReactNode,
} from 'react';
import { useTranslations } from 'use-intl';

import { useIsPhone } from '../browser/media.ts';
import { useQueryState } from '../browser/query-state.ts';
import { isInSequence, isTextField, useShortcuts } from '../keyboard/keyboard.ts';
import { useFrozenOrder } from './frozen-order.ts';
import { PhoneList } from './phone-list.tsx';
import { ROW_PX, pulseClass, useRowWindow } from './row-window.ts';
import { extendSelection, toggleSelection, type Selection } from './selection.ts';

export interface Column<T> {
  readonly key: string;
  readonly header: string;
  readonly cell: (row: T) => ReactNode;
  readonly sort?: (row: T) => string | number;
  readonly align?: 'start' | 'end';
  /** A fixed CSS width. Columns without one share the remaining space and have a minimum width. */
  readonly width?: string;
  /** Hides the column when the table is narrower than this breakpoint. */
  readonly hideBelow?: keyof typeof HIDE;
}

interface DataTableProps<T> {
  readonly label: string;
  readonly columns: readonly Column<T>[];
  readonly rows: readonly T[];
  readonly rowKey: (row: T) => string;
  readonly rowHref?: (row: T) => string;
  /** A second line that spans the row, such as the reason for a failure. */
  readonly note?: (row: T) => ReactNode;
  readonly actions?: (row: T) => ReactNode;
  /** Renders the row on a phone. */
  readonly card: (row: T) => ReactNode;
  /** Single-key shortcuts for the focused row. */
  readonly keys?: Readonly<Record<string, (row: T) => void>>;
  readonly initialSort?: string;
  readonly isDim?: (row: T) => boolean;
  /** Enables row selection with Space, Shift and the arrow keys, or checkboxes. */
  readonly selection?: Selection<T>;
}

/** Container queries, because the width of the sidebar varies. */
const HIDE = {
  md: '@max-[712px]:hidden',
  lg: '@max-[968px]:hidden',
  xl: '@max-[1216px]:hidden',
  '2xl': '@max-[1400px]:hidden',
} as const;
/** Aligns the first and last cells with the heading of the page or panel. */
const START = 'pl-[var(--edge,1.5rem)]';
const END = 'pr-[var(--edge,1.5rem)]';
/** The minimum width of a flexible column, so that names stay readable. */
const FLEX_MIN_PX = 180;
const NOTE_PX = 24;

const collator = new Intl.Collator(undefined, { numeric: true });

function compare(a: string | number, b: string | number): number {
  return typeof a === 'number' && typeof b === 'number' ? a - b : collator.compare(String(a), String(b));
}

function sortRows<T>(rows: readonly T[], columns: readonly Column<T>[], sort: string): readonly T[] {
  const isDescending = sort.startsWith('-');
  const column = columns.find((candidate) => candidate.key === sort.replace(/^-/, ''));
  const by = column?.sort;
  if (by === undefined) {
    return rows;
  }
  const sign = isDescending ? -1 : 1;
  return rows
    .map((row) => ({ row, key: by(row) }))
    .sort((a, b) => sign * compare(a.key, b.key))
    .map(({ row }) => row);
}

/**
 * Shows a dense, keyboard-accessible table. Rows keep their order while the pointer is over the table. Above 150 rows,
 * it renders only the visible ones.
 */
export function DataTable<T>(props: DataTableProps<T>) {
  const { label, columns, rows, rowKey, card, selection, initialSort = '' } = props;
  const [sort, setSort] = useQueryState('sort', initialSort);
  const isPhone = useIsPhone();
  const [isHovered, setHovered] = useState(false);
  const sorted = useMemo(() => sortRows(rows, columns, sort), [rows, columns, sort]);
  const { ordered, isStale, refresh } = useFrozenOrder(sorted, rowKey, { isFrozen: isHovered, scope: sort });
  const t = useTranslations('common');
  if (isPhone) {
    return <PhoneList label={label} rows={sorted} rowKey={rowKey} card={card} selection={selection} />;
  }
  return (
    <div
      className="relative"
      // React reports no `pointerenter` when a dialog closes under the pointer.
      onPointerOver={() => {
        setHovered(true);
      }}
      onPointerLeave={() => {
        setHovered(false);
      }}
    >
      {isStale ? (
        <button
          type="button"
          onClick={refresh}
          className="absolute -top-3 right-6 z-10 rounded-full border border-control bg-raised px-3 py-1 text-xs shadow-float"
        >
          {t('resort')}
        </button>
      ) : null}
      <Grid {...props} rows={ordered} sort={sort} onSort={setSort} />
    </div>
  );
}

interface GridProps<T> extends DataTableProps<T> {
  readonly sort: string;
  readonly onSort: (sort: string) => void;
}

/** Returns the next or previous data row, skipping note rows. */
function adjacentRow(row: Element, step: number): HTMLElement | undefined {
  const following = (element: Element) =>
    step > 0 ? element.nextElementSibling : element.previousElementSibling;
  for (let next = following(row); next !== null; next = following(next)) {
    if (next instanceof HTMLElement && next.dataset['row'] !== undefined) {
      return next;
    }
  }
  return undefined;
}

/** Returns whether a key press is the row's. A link or button in the row keeps only the keys that activate it. */
function isForRow(event: KeyboardEvent<HTMLTableRowElement>): boolean {
  const { target, currentTarget: row, key } = event;
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || isInSequence(event)) {
    return false;
  }
  // React also delivers the events of the row's menus and dialogs, which are not in it.
  const isOnControl = target instanceof HTMLElement && row.contains(target) && !isTextField(target);
  return target === row || (isOnControl && key !== 'Enter' && key !== ' ');
}

function NoteRow({ span, children }: { readonly span: number; readonly children: ReactNode }) {
  return (
    <tr className="h-6 border-b border-line/60 align-top">
      {/* A long note is truncated, so that it cannot widen the table. */}
      <td colSpan={span} className={clsx('max-w-0 pb-1.5 text-xs', START, END)}>
        {children}
      </td>
    </tr>
  );
}

const SELECT_BOX = { type: 'checkbox', className: 'size-4 align-middle accent-accent' } as const;

interface RowCheckboxProps {
  readonly rowKey: string;
  readonly label: string;
  readonly isChecked: boolean;
  readonly onSelect: (key: string, isRange: boolean) => void;
}

/** Memoized, because React rewrites the attributes of an input on every render. */
const RowCheckbox = memo(function RowCheckbox({ rowKey, label, isChecked, onSelect }: RowCheckboxProps) {
  return (
    <input
      {...SELECT_BOX}
      // Space selects the row, so its checkbox is not a tab stop.
      tabIndex={-1}
      aria-label={label}
      checked={isChecked}
      onChange={(event) => {
        onSelect(rowKey, (event.nativeEvent as MouseEvent).shiftKey);
      }}
    />
  );
});

function Grid<T>(props: GridProps<T>) {
  const { label, columns, rows, rowKey, rowHref, note, actions, keys, sort, onSort, isDim, selection } =
    props;
  const router = useRouter();
  const t = useTranslations('common');
  const body = useRef<HTMLTableElement>(null);
  const [active, setActive] = useState<string>();
  const notes = useMemo(() => rows.map((row) => note?.(row) ?? null), [rows, note]);
  const heights = useMemo(() => notes.map((each) => (each === null ? ROW_PX : ROW_PX + NOTE_PX)), [notes]);
  const visible = useRowWindow(body, heights);
  const span = columns.length + (actions === undefined ? 0 : 1) + (selection === undefined ? 0 : 1);
  const anchor = useRef<string>(undefined);
  const firstKey = rows[0] === undefined ? undefined : rowKey(rows[0]);
  const activeKey = rows.some((row) => rowKey(row) === active) ? active : firstKey;

  // `j` and `k` enter the table from anywhere on the page. A focused row handles them first.
  const enter = () => {
    const table = body.current;
    const row = table?.querySelector('tr[tabindex="0"]') ?? table?.querySelector('tr[data-row]');
    if (row instanceof HTMLElement) {
      row.focus();
    }
  };
  useShortcuts({ j: enter, k: enter });

  const move = (event: KeyboardEvent<HTMLTableRowElement>, step: number) => {
    event.preventDefault();
    const next = adjacentRow(event.currentTarget, step);
    if (next !== undefined) {
      const { row: to = '' } = next.dataset;
      if (event.shiftKey && selection !== undefined) {
        const from = event.currentTarget.dataset['row'];
        selection.onChange(extendSelection(selection.selected, rows.map(rowKey), { from, to }));
        anchor.current = to;
      }
      next.focus();
      next.scrollIntoView({ block: 'nearest' });
    }
  };

  const select = (key: string, isRange: boolean) => {
    if (selection === undefined) {
      return;
    }
    const range = { from: anchor.current, to: key };
    selection.onChange(
      isRange
        ? extendSelection(selection.selected, rows.map(rowKey), range)
        : toggleSelection(selection.selected, key),
    );
    anchor.current = key;
  };

  const latestSelect = useRef(select);
  useLayoutEffect(() => {
    latestSelect.current = select;
  });
  const onSelect = useCallback((key: string, isRange: boolean) => latestSelect.current(key, isRange), []);

  const onKey = (event: KeyboardEvent<HTMLTableRowElement>, row: T) => {
    if (!isForRow(event)) {
      return;
    }
    if (event.key === 'j' || event.key === 'ArrowDown') {
      move(event, 1);
    } else if (event.key === 'k' || event.key === 'ArrowUp') {
      move(event, -1);
    } else if (event.key === 'Enter' && rowHref !== undefined) {
      router.push(rowHref(row));
    } else if (event.key === ' ' && selection !== undefined) {
      event.preventDefault();
      select(rowKey(row), event.shiftKey);
    } else if (event.key === 'Escape' && selection !== undefined && selection.selected.size > 0) {
      selection.onChange(new Set());
    } else {
      const run = keys?.[event.key];
      if (run !== undefined) {
        event.preventDefault();
        event.stopPropagation();
        run(row);
      }
    }
  };

  return (
    <div className="@container overflow-x-auto border-y border-line bg-surface">
      <table
        ref={body}
        aria-label={label}
        aria-rowcount={rows.length + 1}
        className="w-full border-collapse text-left"
      >
        <thead className="text-xs text-muted">
          <tr className="h-8 border-b border-line">
            {selection === undefined ? null : (
              <th scope="col" className={clsx('w-8', START)}>
                <input
                  {...SELECT_BOX}
                  aria-label={selection.labelOfAll}
                  checked={rows.length > 0 && rows.every((row) => selection.selected.has(rowKey(row)))}
                  onChange={(event) => {
                    selection.onChange(new Set(event.target.checked ? rows.map(rowKey) : []));
                  }}
                />
              </th>
            )}
            {columns.map((column) => (
              <HeaderCell key={column.key} column={column} sort={sort} onSort={onSort} />
            ))}
            {actions === undefined ? null : (
              <th scope="col" className="w-px">
                <span className="sr-only">{t('actions')}</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody className={pulseClass(rows.length)}>
          {visible.before > 0 ? <tr aria-hidden="true" style={{ height: visible.before }} /> : null}
          {rows.slice(visible.from, visible.to).map((row, index) => {
            const key = rowKey(row);
            const line = notes[visible.from + index] ?? null;
            return (
              <Fragment key={key}>
                <tr
                  data-row={key}
                  aria-rowindex={visible.from + index + 2}
                  tabIndex={key === activeKey ? 0 : -1}
                  onFocus={() => {
                    setActive(key);
                  }}
                  onKeyDown={(event) => {
                    onKey(event, row);
                  }}
                  className={clsx(
                    'group h-8 hover:bg-raised/70 focus-visible:outline-offset-[-2px] comfortable:h-10',
                    line === null && 'border-b border-line/60 last:border-b-0',
                    isDim?.(row) === true && 'text-muted',
                    // The selection toolbar covers the last rows.
                    selection !== undefined && 'scroll-mb-14',
                  )}
                >
                  {selection === undefined ? null : (
                    <td className={clsx('w-8 py-0', START)}>
                      <RowCheckbox
                        rowKey={key}
                        label={selection.labelOf(row)}
                        isChecked={selection.selected.has(key)}
                        onSelect={onSelect}
                      />
                    </td>
                  )}
                  <Cells row={row} columns={columns} isFirst={selection === undefined} />
                  {actions === undefined ? null : (
                    <td className={clsx('py-0', END)}>
                      <div className="flex items-center justify-end gap-0.5">{actions(row)}</div>
                    </td>
                  )}
                </tr>
                {line === null ? null : <NoteRow span={span}>{line}</NoteRow>}
              </Fragment>
            );
          })}
          {visible.after > 0 ? <tr aria-hidden="true" style={{ height: visible.after }} /> : null}
        </tbody>
      </table>
    </div>
  );
}

interface CellProps<T> {
  readonly row: T;
  readonly column: Column<T>;
  /** Whether no other cell precedes it. */
  readonly isFirst: boolean;
}

function CellOf<T>({ row, column, isFirst }: CellProps<T>): ReactNode {
  return (
    <td
      style={{ maxWidth: column.width }}
      className={clsx(
        'truncate px-2 py-0',
        isFirst && START,
        column.align === 'end' && 'text-right',
        column.hideBelow !== undefined && HIDE[column.hideBelow],
        column.width === undefined && 'max-w-0',
      )}
    >
      {column.cell(row)}
    </td>
  );
}

/** Memoized by column, because new usage figures replace only some columns. */
const Cell = memo(CellOf) as typeof CellOf;

type CellsProps<T> = Omit<CellProps<T>, 'column'> & Pick<GridProps<T>, 'columns'>;

function CellsOf<T>({ row, columns, isFirst }: CellsProps<T>): ReactNode {
  return columns.map((column, at) => (
    <Cell key={column.key} row={row} column={column} isFirst={isFirst && at === 0} />
  ));
}

/** Memoized by row identity, because lists change many times a second. */
const Cells = memo(CellsOf) as typeof CellsOf;

interface HeaderCellProps<T> {
  readonly column: Column<T>;
  readonly sort: string;
  readonly onSort: (sort: string) => void;
}

function HeaderCell<T>({ column, sort, onSort }: HeaderCellProps<T>) {
  const isAscending = sort === column.key;
  const isDescending = sort === `-${column.key}`;
  const size = column.width === undefined ? { minWidth: FLEX_MIN_PX } : { width: column.width };
  const classes = clsx(
    'px-2 font-medium whitespace-nowrap first:pl-[var(--edge,1.5rem)]',
    column.align === 'end' && 'text-right',
    column.hideBelow !== undefined && HIDE[column.hideBelow],
  );
  if (column.sort === undefined) {
    return (
      <th scope="col" style={size} className={classes}>
        {column.header}
      </th>
    );
  }
  return (
    <th
      scope="col"
      aria-sort={isAscending ? 'ascending' : isDescending ? 'descending' : 'none'}
      style={size}
      className={classes}
    >
      <button
        type="button"
        className="inline-flex h-6 items-center gap-1 rounded-sm hover:text-text"
        onClick={() => {
          onSort(isAscending ? `-${column.key}` : column.key);
        }}
      >
        {column.header}
        {isAscending ? <ArrowUp size={12} aria-hidden="true" /> : null}
        {isDescending ? <ArrowDown size={12} aria-hidden="true" /> : null}
      </button>
    </th>
  );
}

/** Shows the bar above a table: the filter, the count and the actions. */
export function Toolbar({ children }: { readonly children: ReactNode }) {
  return <div className="flex flex-wrap items-center gap-2 px-4 pb-3 sm:px-6">{children}</div>;
}

/** Lays out a row's `card`: its lines on the left, its actions on the right. */
export function RowCard({ actions, children }: Readonly<Record<'actions' | 'children', ReactNode>>) {
  return (
    <div className="flex items-start gap-2">
      <div className="min-w-0 flex-1 space-y-0.5">{children}</div>
      {actions}
    </div>
  );
}
