// Draws the diagrams in the page's colours, and again when the reader changes the theme.
// mdbook-mermaid's own script does not find the theme menu of mdBook 0.5.
(() => {
  const root = document.documentElement;
  const nodes = [...document.querySelectorAll(".mermaid")];
  const sources = nodes.map((node) => node.textContent);
  let drawnTheme;

  function draw() {
    const theme = root.matches(".ayu, .coal, .navy") ? "dark" : "default";
    if (theme === drawnTheme) return;
    drawnTheme = theme;
    mermaid.initialize({ startOnLoad: false, theme });
    nodes.forEach(async (node, index) => {
      const { svg } = await mermaid.render(`diagram-${theme}-${index}`, sources[index]);
      node.innerHTML = svg;
    });
  }

  new MutationObserver(draw).observe(root, { attributeFilter: ["class"] });
  draw();
})();
