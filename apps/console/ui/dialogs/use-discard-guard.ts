'use client';

import { useEffect, useLayoutEffect, useRef, useState, type RefObject, type SyntheticEvent } from 'react';

import { useBackGuard, useLeaveGuard } from '../browser/leave-guard.ts';
import { focusFirst } from '../keyboard/return-focus.ts';

type Control = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement;

/** Filters and fields with `data-confirmation` hold nothing that is worth a prompt. A file input can be reset. */
const CONTROL = 'textarea, select, input:not([type=file], [type=search], [data-confirmation])';

/** React events also bubble out of the portal of a nested dialog, which has its own guard. */
function controlOf({ target, currentTarget }: SyntheticEvent): Control | undefined {
  const isOwn = target instanceof Element && currentTarget.contains(target);
  return isOwn && target.matches(CONTROL) ? (target as Control) : undefined;
}

function valueOf(control: Control): string {
  const isToggle = control instanceof HTMLInputElement && ['checkbox', 'radio'].includes(control.type);
  return isToggle ? String(control.checked) : control.value;
}

const USER_EVENTS = ['pointerdown', 'click', 'keydown'] as const;

/**
 * Reports each control that a click or key changes indirectly, as a stepper, a suggestion or "Select all" does. Such a
 * change fires no event on the control. Values that the dialog loads are not reported.
 */
function useIndirectChanges(
  content: RefObject<HTMLElement | null>,
  onChange: (control: Control, before: string) => void,
): void {
  /** The values before the event that is being handled. Empty between events. */
  const snapshot = useRef(new Map<Control, string>());
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const takeSnapshot = () => {
      const controls = [...(content.current?.querySelectorAll<Control>(CONTROL) ?? [])];
      snapshot.current = new Map(controls.map((control) => [control, valueOf(control)]));
      clearTimeout(timer);
      timer = setTimeout(() => snapshot.current.clear());
    };
    // A suggestion list stops its keys at the window.
    USER_EVENTS.forEach((type) => window.addEventListener(type, takeSnapshot, true));
    return () => {
      clearTimeout(timer);
      USER_EVENTS.forEach((type) => window.removeEventListener(type, takeSnapshot, true));
    };
  }, [content]);
  // React renders the result of these events synchronously, so this runs before the timer.
  useLayoutEffect(() => {
    for (const [control, before] of snapshot.current) {
      if (valueOf(control) !== before) {
        snapshot.current.delete(control);
        onChange(control, before);
      }
    }
  });
}

/**
 * Protects the input of a dialog. The dialog is dirty if the user has changed the value of a control, or if `isDirty`
 * is set. While it is dirty, `dismiss` and Back open a prompt, and the browser confirms a reload.
 */
export function useDiscardGuard(isEnabled: boolean, isDirty: boolean, onClose: () => void) {
  const initialValues = useRef(new WeakMap<Control, string>());
  const edited = useRef(new Set<Control>());
  const [hasChanges, setHasChanges] = useState(false);
  const [prompt, setPrompt] = useState<{ readonly returnTo: Element | null }>();
  const isGuarded = isEnabled && (isDirty || hasChanges);
  const isPrompting = isGuarded && prompt !== undefined;
  const openPrompt = () => setPrompt(prompt ?? { returnTo: document.activeElement });
  const content = useRef<HTMLDivElement>(null);
  const recordChange = (control: Control | undefined) => {
    if (control !== undefined) {
      edited.current.add(control);
    }
    setPrompt(undefined);
    setHasChanges(
      [...edited.current].some((each) => valueOf(each) !== (initialValues.current.get(each) ?? '')),
    );
  };
  useIndirectChanges(content, (control, before) => {
    if (!edited.current.has(control)) {
      initialValues.current.set(control, before);
    }
    recordChange(control);
  });
  useLeaveGuard(isGuarded);
  useBackGuard(isGuarded, openPrompt);
  return {
    isPrompting,
    dismiss: isGuarded ? openPrompt : onClose,
    resume: () => {
      setPrompt(undefined);
      focusFirst([prompt?.returnTo ?? null]);
    },
    contentProps: {
      ref: content,
      // A password manager or a click in Safari changes a control without focusing it, so read all of them.
      onFocus: ({ currentTarget }: SyntheticEvent) => {
        for (const control of currentTarget.querySelectorAll<Control>(CONTROL)) {
          if (!edited.current.has(control)) {
            initialValues.current.set(control, valueOf(control));
          }
        }
      },
      onChange: (event: SyntheticEvent) => recordChange(controlOf(event)),
    },
  };
}
