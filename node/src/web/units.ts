import { type ComponentChildren, Fragment, options } from 'preact';
import { joinUnits } from '../lib/text/format-number.ts';

function unbroken(children: ComponentChildren): ComponentChildren {
  if (Array.isArray(children)) return children.map(unbroken);
  return typeof children === 'string' ? joinUnits(children) : children;
}

/** Keeps each number on one line with its unit, in every text of the page. The sentences come from many modules. */
export function keepUnits(): void {
  options.vnode = ({ type, props }) => {
    if (typeof type === 'string' || type === Fragment) props.children = unbroken(props.children);
  };
}
