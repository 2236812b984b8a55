package cache

import "reflect"

// sizeOf returns the memory that is reachable from a pointer. It is measured, because a policy's text predicts it badly: 20 KB can
// compile to 50 KB or to 5 MB.
func sizeOf(pointer any) int { return visited{}.measure(reflect.ValueOf(pointer)) }

// visited has the bytes that are counted already, by their address.
type visited map[uintptr]int

// claim returns how many of the bytes at v's address were not yet counted. It allows for the size classes of the allocator.
func (seen visited) claim(v reflect.Value, bytes int) int {
	added := (bytes+bytes/16+15)&^15 - seen[v.Pointer()]
	if added <= 0 || v.IsZero() {
		return 0
	}
	seen[v.Pointer()] += added
	return added
}

// measure returns the bytes that v refers to, without those of v itself. An address inside another value counts again.
func (seen visited) measure(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.String:
		return seen.claim(v, v.Len())
	case reflect.Pointer:
		if size = seen.claim(v, int(v.Type().Elem().Size())); size > 0 {
			size += seen.measure(v.Elem())
		}
	case reflect.Interface:
		return seen.measure(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			size += seen.measure(v.Field(i))
		}
	case reflect.Slice:
		return seen.claim(v, v.Cap()*int(v.Type().Elem().Size())) + seen.measureElements(v)
	case reflect.Array:
		return seen.measureElements(v)
	case reflect.Map:
		const header, minSlots, slotsPerEntry = 64, 8, 3
		slot := int(v.Type().Key().Size()+v.Type().Elem().Size()) + 4
		size = seen.claim(v, header+slot*max(minSlots, slotsPerEntry*v.Len()))
		for pair := v.MapRange(); pair.Next(); {
			size += seen.measure(pair.Key()) + seen.measure(pair.Value())
		}
	}
	return size
}

func (seen visited) measureElements(list reflect.Value) (size int) {
	if list.Type().Elem().Kind() <= reflect.Complex128 { // numbers refer to nothing
		return 0
	}
	for i := range list.Len() {
		size += seen.measure(list.Index(i))
	}
	return size
}
