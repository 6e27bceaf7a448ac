import { h, render } from 'preact';
import { App } from './app.ts';
import { arrive } from './connection/tab-storage.ts';
import { keepFocus } from './focus.ts';
import { keepUnits } from './units.ts';

keepFocus();
keepUnits();
const start = (): void => render(h(App, { arrival: arrive() }), document.body);
start();
// The browser does not reload the page if only the token after the `#` changes.
addEventListener('hashchange', start);
