import { resourceLimits } from '../../../../plan/steps.ts';
import type { ResponseView } from '../response-view.ts';
import type { PageElement } from './html-page.ts';
import { chooseImage, matchesMedia } from './responsive-images.ts';

export type ResourceType = 'image' | 'script' | 'style' | 'font';

/** The resources that a page names, as plain data. */
export interface FoundResources {
  /** The `href` of the page's <base>, or an empty text. */
  readonly base: string;
  /** The addresses as the page spells them, in its order. */
  readonly references: ReadonlyMap<string, ResourceType>;
  /** Whether a limit on the body, its elements or its resources may have hidden further ones. */
  readonly isCut: boolean;
}

type Reference = readonly [address: string | undefined, type: ResourceType];

const elementNames = new Set(['base', 'img', 'source', 'script', 'link', 'input', 'video', 'image', 'use']);
const htmlType = /^\s*(?:text\/html|application\/xhtml\+xml)\s*(?:;|$)/i;
const scriptType = /^(?:|module|(?:text|application)\/(?:x-)?(?:java|ecma)script)$/;
const imageType = /^(?:$|image\/(?:avif|webp|a?png|jpe?g|gif|svg\+xml|bmp)\b)/;

/**
 * Finds what a browser would fetch for a page without running its scripts or reading its styles. A response that is not
 * HTML has no resources. Throws LimitExceeded if the page takes too much work.
 */
export function findResources(view: ResponseView): FoundResources {
  const references = new Map<string, ResourceType>();
  const [contentType = 'text/html'] = view.response.headers('content-type');
  if (!htmlType.test(contentType)) return { base: '', references, isCut: false };
  const elements = view.html.elements(elementNames);
  const base = elements.flatMap(({ name, attribute }) => (name === 'base' ? (attribute('href') ?? []) : []))[0] ?? '';
  const ofPictures = new Map<unknown, string>();
  for (const element of elements) {
    const [written = '', type] = referenceOf(element, ofPictures) ?? [];
    const address = written.split('#', 1)[0]!.trim();
    if (address === '' || address.startsWith('data:') || references.has(address)) continue;
    if (references.size === resourceLimits.perPage) return { base, references, isCut: true };
    references.set(address, type!);
  }
  return { base, references, isCut: view.html.isCut || view.response.isBodyCut };
}

const keywordOf = ({ attribute }: PageElement, name: string): string => attribute(name)?.trim().toLowerCase() ?? '';

/** `ofPictures` collects the first fitting <source> of each <picture>, which replaces the <img> that follows it. */
function referenceOf(element: PageElement, ofPictures: Map<unknown, string>): Reference | null {
  const { name, parent, parentName, attribute } = element;
  switch (name) {
    case 'source': {
      if (parentName !== 'picture' || ofPictures.has(parent)) return null;
      const image = chooseImage(attribute('srcset'), attribute('sizes'));
      if (image !== '' && imageType.test(keywordOf(element, 'type')) && matchesMedia(attribute('media')))
        ofPictures.set(parent, image);
      return null;
    }
    case 'img':
      return [
        ofPictures.get(parent) ?? chooseImage(attribute('srcset'), attribute('sizes'), attribute('src')),
        'image',
      ];
    case 'script':
      return scriptType.test(keywordOf(element, 'type')) && attribute('nomodule') === undefined
        ? [attribute('src'), 'script']
        : null;
    case 'link':
      return linkedBy(element);
    case 'input':
      return keywordOf(element, 'type') === 'image' ? [attribute('src'), 'image'] : null;
    case 'video':
      return [attribute('poster'), 'image'];
    case 'image':
    case 'use':
      return [attribute('href') ?? attribute('xlink:href'), 'image'];
    default:
      return null;
  }
}

function linkedBy(link: PageElement): Reference | null {
  const { attribute } = link;
  const relations = keywordOf(link, 'rel').split(/\s+/);
  // Browsers also fetch the style sheets for other media, such as print.
  if (relations.includes('stylesheet'))
    return attribute('disabled') === undefined ? [attribute('href'), 'style'] : null;
  if (relations.includes('icon')) return [attribute('href'), 'image'];
  if (relations.includes('modulepreload')) return [attribute('href'), 'script'];
  if (!relations.includes('preload') || !matchesMedia(attribute('media'))) return null;
  const type = keywordOf(link, 'as');
  if (type === 'image')
    return [chooseImage(attribute('imagesrcset'), attribute('imagesizes'), attribute('href')), type];
  return type === 'script' || type === 'style' || type === 'font' ? [attribute('href'), type] : null;
}
