// The world frame as a Leaflet coordinate system: a LatLng holds y and x, in metres.

import "./leaflet.js";

const SEMI_MAJOR = 6378137; // m, of WGS 84
const SQUARED_ECCENTRICITY = 0.00669437999014;
const RADIANS = Math.PI / 180;
const REFINEMENTS = 8; // each divides the error of `toDegrees` by about 100 at 50 km from the origin

function geocentric(latitude, longitude, altitude) {
  const sine = Math.sin(latitude * RADIANS);
  const normal = SEMI_MAJOR / Math.sqrt(1 - SQUARED_ECCENTRICITY * sine ** 2);
  const outward = (normal + altitude) * Math.cos(latitude * RADIANS);
  const z = (normal * (1 - SQUARED_ECCENTRICITY) + altitude) * sine;
  return [outward * Math.cos(longitude * RADIANS), outward * Math.sin(longitude * RADIANS), z];
}

// Return [x, y] in the tangent plane at the origin, as `geodesy.from_origin` does.
function toMetres(origin, latitude, longitude) {
  const [x0, , z0] = geocentric(origin.at[0], 0, origin.altitude);
  const [x, y, z] = geocentric(latitude, longitude - origin.at[1], origin.altitude);
  return [y, Math.cos(origin.at[0] * RADIANS) * (z - z0) - Math.sin(origin.at[0] * RADIANS) * (x - x0)];
}

export function toDegrees(origin, x, y) {
  let [latitude, longitude] = origin.at;
  for (let step = 0; step < REFINEMENTS; step++) {
    const [east, north] = toMetres(origin, latitude, longitude);
    latitude += (y - north) / origin.degree[0];
    longitude += (x - east) / origin.degree[1];
  }
  return [latitude, longitude];
}

// Return the coordinate system. Once its `origin` is set, it projects to Web Mercator, so that tiles line up.
export function worldFrame() {
  const mercator = L.Projection.SphericalMercator;
  const frame = { ...L.CRS.EPSG3857, infinite: true, wrapLng: undefined, distance: L.CRS.Simple.distance, origin: null };
  frame.projection = {
    project({ lat: y, lng: x }) {
      return frame.origin ? mercator.project(L.latLng(toDegrees(frame.origin, x, y))) : L.point(x, y);
    },
    unproject(point) {
      if (!frame.origin) return L.latLng(point.y, point.x);
      const { lat, lng } = mercator.unproject(point);
      return L.latLng(toMetres(frame.origin, lat, lng).reverse());
    },
  };
  return frame;
}

// What a Leaflet map shows at one moment, as an affine map that is exact at the centre and cheap for many points.
export class View {
  constructor(leaflet) {
    const centre = leaflet.getPixelBounds().getCenter();
    const [here, right, below] = [[0, 0], [1, 0], [0, 1]].map((step) => leaflet.unproject(centre.add(L.point(step).multiplyBy(100))));
    const steps = [right.lng - here.lng, right.lat - here.lat, below.lng - here.lng, below.lat - here.lat];
    this.width = leaflet.getSize().x;
    this.height = leaflet.getSize().y;
    this.toWorld = new DOMMatrix([...steps.map((step) => step / 100), here.lng, here.lat]).translate(-this.width / 2, -this.height / 2);
    this.toPixels = this.toWorld.inverse();
    const { a, b, c, d, e, f } = this.toPixels;
    this.scale = Math.hypot(a, b); // px per metre
    this.pixel = (x, y) => [a * x + c * y + e, b * x + d * y + f];
  }

  place(left, top) {
    const { x, y } = this.toWorld.transformPoint({ x: left, y: top });
    return [x, y];
  }
}
