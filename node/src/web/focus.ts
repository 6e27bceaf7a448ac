/** Moves the focus to the title of the view whenever the element that had it leaves the page, as Start and Stop do. */
export function keepFocus(): void {
  let focused: Element | null = null;
  addEventListener('focusin', () => (focused = document.activeElement));
  new MutationObserver(() => {
    if (focused?.isConnected === false && document.activeElement === document.body)
      document.querySelector('h1')?.focus({ preventScroll: true });
  }).observe(document.body, { childList: true, subtree: true });
}
