// Unpacks the style, scripts and run that are embedded in a report, and starts the replay.

const bytes = Uint8Array.from(atob(document.getElementById("run").textContent), (letter) => letter.charCodeAt(0));
const { style, script, run } = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).json();
document.head.prepend(Object.assign(document.createElement("style"), { textContent: style }));
document.head.append(Object.assign(document.createElement("script"), { textContent: script }));
playReport(document.getElementById("replay"), run);
