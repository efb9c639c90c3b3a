for (const e of document.querySelectorAll(".needs-js")) e.classList.remove("needs-js");
const status = document.getElementById("status"), search = document.getElementById("search");

// Some browsers expand a collapsed element when the URL fragment points into it. This does the same
// in the others, and for elements that a filter hides.
function show() {
  let e = document.getElementById(decodeURIComponent(location.hash.slice(1)));
  if (!e) return;
  const target = e;
  if (e.closest(".cases")) {
    document.getElementById("f-all").checked = true;
    search.value = "";
    find();
  }
  for (; e; e = e.parentElement) if (e.localName === "details") e.open = true;
  const line = target.previousElementSibling;
  if (line) target.style.scrollMarginTop = line.offsetHeight + 8 + "px";
  target.scrollIntoView();
}

function find() {
  const words = search.value.toLowerCase().split(/\s+/).filter(w => w);
  let found = 0;
  for (const area of document.querySelectorAll(".area")) {
    let any = false;
    for (const c of area.querySelectorAll(".case")) {
      const hit = words.every(w => c.dataset.text.includes(w));
      c.classList.toggle("missed", !hit);
      if (hit) { any = true; found++; }
    }
    area.classList.toggle("missed", !any);
    if (words.length) area.open = any;
  }
  status.textContent = words.length ? found + (found === 1 ? " case" : " cases") : "";
}

if (search) search.addEventListener("input", find);
addEventListener("hashchange", show);
show();

document.addEventListener("click", async e => {
  if (!e.target.classList.contains("copy")) return;
  const line = e.target.previousElementSibling;
  try {
    await navigator.clipboard.writeText(line.textContent);
  } catch { // the clipboard API needs a secure context
    getSelection().selectAllChildren(line);
    document.execCommand("copy");
  }
  e.target.textContent = status.textContent = "copied";
});
