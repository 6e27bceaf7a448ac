import { h, render } from 'preact';
import { App } from './app.ts';
import { arrive } from './connection/tab-storage.ts';

const start = (): void => render(h(App, { arrival: arrive() }), document.body);
start();
// An address that differs only in its token does not load the page again.
addEventListener('hashchange', start);
