// Builds and updates elements. Strings only ever become text nodes, so nothing from the cluster is parsed as HTML.

const svgTags = new Set(['svg', 'g', 'line', 'path', 'circle', 'rect', 'text', 'title']);
const handlers = ['onclick', 'oninput', 'onchange', 'onsubmit', 'onpointerdown', 'onpointermove', 'onpointerup', 'onpointerleave'];
const isShown = (value) => value !== null && value !== undefined && value !== false;

/** h('a.link', { href }, 'text', children...). Functions among the attributes are event handlers. */
export function h(selector, attributes, ...children) {
  const [tag, ...classes] = selector.split('.');
  const element = svgTags.has(tag) ? document.createElementNS('http://www.w3.org/2000/svg', tag) : document.createElement(tag);
  if (classes.length) element.setAttribute('class', classes.join(' '));
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') element[name] = value;
    else if (isShown(value)) element.setAttribute(name, value === true ? '' : value);
  }
  for (const child of children.flat(Infinity)) if (isShown(child) && child !== '') element.append(child);
  return element;
}

/**
 * Gives parent these children. Elements that stay are changed in place, which keeps focus, selection and scroll positions.
 * One with the attribute data-own is left alone.
 */
export function patch(parent, ...children) {
  morph(parent, h('div', null, children));
}

function morph(parent, wanted) {
  const old = [...parent.childNodes];
  [...wanted.childNodes].forEach((next) => {
    const node = old.shift();
    if (!node) parent.append(next);
    else if (node.nodeName !== next.nodeName) node.replaceWith(next);
    else if (node.nodeType === Node.TEXT_NODE) {
      if (node.data !== next.data) node.data = next.data;
    } else if (!(node.hasAttribute('data-own') && next.hasAttribute('data-own'))) {
      for (const name of node.getAttributeNames()) if (!next.hasAttribute(name)) node.removeAttribute(name);
      for (const { name, value } of next.attributes) if (node.getAttribute(name) !== value) node.setAttribute(name, value);
      for (const handler of handlers) node[handler] = next[handler];
      morph(node, next);
    }
  });
  for (const node of old) node.remove();
}
