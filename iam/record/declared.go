package record

import (
	"fmt"
	"reflect"
	"strconv"
	"sync/atomic"

	"github.com/vmihailenco/msgpack/v5/msgpcode"
)

// Commands and frames are not records of a store, and have no checksums in it. They are encoded as a record of their fields,
// in declaration order. New fields are declared last, with their feature level in a tag: `since:"10"`. They are omitted
// while they and all later fields are zero, so that builds of lower levels can read the rest.

// Declared writes and reads values of type T as T declares them.
//
// Reflection binds the fields once, in a scratch T through which all values are copied. A small command then takes no longer
// than with a hand-written function, and half as long as with reflection on each value.
type Declared[T any] struct{ spare atomic.Pointer[scratch[T]] }

// scratch is a T with the function that writes or reads it.
type scratch[T any] struct {
	value T
	code  func(*Codec)
}

// Declare returns the encoding of type T.
func Declare[T any]() *Declared[T] {
	d := &Declared[T]{}
	d.spare.Store(newScratch[T]())
	return d
}

func newScratch[T any]() *scratch[T] {
	p := &scratch[T]{}
	p.code = bind(reflect.ValueOf(&p.value).Elem())
	return p
}

// Code writes or reads a value.
func (d *Declared[T]) Code(c *Codec, v *T) {
	p := d.spare.Swap(nil)
	if p == nil { // the spare is in use
		p = newScratch[T]()
	}
	if c.form == reading {
		p.code(c)
		*v = p.value
	} else {
		p.value = *v
		p.code(c)
	}
	p.value = *new(T)
	d.spare.Store(p)
}

// binders create the coding functions for types that are not encoded as declared, or that are encoded often. Records are
// registered through their [Fields]. Each function is bound to one field of one scratch value.
var binders = map[reflect.Type]func(reflect.Value) func(*Codec){}

func registerBinder[T any](code func(*Codec, *T)) {
	binders[reflect.TypeFor[T]()] = func(v reflect.Value) func(*Codec) {
		p := v.Addr().Interface().(*T)
		return func(c *Codec) { code(c, p) }
	}
}

func init() {
	registerBinder((*Codec).Time)
	registerBinder((*Codec).Bytes)
	registerBinder((*Codec).Secret)
	registerBinder((*Codec).Ref)
	registerBinder((*Codec).tags)
	registerBinder(Texts[string])
}

func bind(v reflect.Value) func(*Codec) {
	if binder, ok := binders[v.Type()]; ok {
		return binder(v)
	}
	switch v.Kind() {
	case reflect.String:
		return bindAs(v, Text[string])
	case reflect.Bool:
		return bindAs(v, (*Codec).Flag)
	case reflect.Uint8:
		return bindAs(v, Number[uint8])
	case reflect.Uint16:
		return bindAs(v, Number[uint16])
	case reflect.Uint32:
		return bindAs(v, Number[uint32])
	case reflect.Uint64:
		return bindAs(v, Number[uint64])
	case reflect.Struct:
		return bindStruct(v)
	case reflect.Array:
		return bindArray(v)
	case reflect.Slice:
		return bindSlice(v)
	case reflect.Pointer:
		return bindPointer(v)
	}
	panic(fmt.Sprintf("record: no encoding is defined for %v", v.Type()))
}

// bindAs is for types that have the underlying type T.
func bindAs[T any](v reflect.Value, code func(*Codec, *T)) func(*Codec) {
	p := v.Addr().Convert(reflect.TypeFor[*T]()).Interface().(*T)
	return func(c *Codec) { code(c, p) }
}

// declared are the fields of a struct.
type declared struct {
	fields []func(*Codec)
	levels []uint16 // feature level of each field; zero: the type has always had the field
}

func bindStruct(v reflect.Value) func(*Codec) {
	d := &declared{}
	for i := range v.NumField() {
		f, level := v.Type().Field(i), uint64(0)
		if tag := f.Tag.Get("since"); tag != "" {
			var err error
			if level, err = strconv.ParseUint(tag, 10, 16); err != nil {
				panic(fmt.Sprintf("record: %v.%s: %v", v.Type(), f.Name, err))
			}
		}
		if n := len(d.levels); n > 0 && uint64(d.levels[n-1]) > level {
			panic(fmt.Sprintf("record: %v.%s follows a field of a later level: put new fields last, with the tag since:\"LEVEL\"", v.Type(), f.Name))
		}
		d.add(v.Field(i), uint16(level))
	}
	return d.code
}

// add adds a field. Each element of an unnamed array of numbers is a separate field.
func (d *declared) add(v reflect.Value, level uint16) {
	if v.Kind() != reflect.Array || v.Type().Name() != "" || v.Type().Elem().Kind() == reflect.Uint8 {
		d.fields, d.levels = append(d.fields, bind(v)), append(d.levels, level)
		return
	}
	for i := range v.Len() {
		d.add(v.Index(i), level)
	}
}

func (d *declared) code(c *Codec) {
	switch c.form {
	case writing:
		n := d.written(c)
		c.writeArray(n)
		for _, code := range d.fields[:n] {
			code(c)
		}
	case reading:
		outer, ok := c.open(len(d.fields))
		if !ok {
			return
		}
		for i := 0; i < len(d.fields) && c.left > 0; i++ {
			d.fields[i](c)
		}
		c.close(outer)
	case counting:
		c.left++
	default:
		for _, code := range d.fields {
			code(c)
		}
	}
}

// written returns the number of fields to write. It omits the fields of the newest levels while they are zero. The fields of
// one level are written or omitted together.
func (d *declared) written(c *Codec) int {
	n := len(d.fields)
	for n > 0 && d.levels[n-1] > 0 {
		level, first := d.levels[n-1], n-1
		for first > 0 && d.levels[first-1] == level {
			first--
		}
		c.form, c.set = looking, false
		for _, code := range d.fields[first:n] {
			code(c)
		}
		c.form = writing
		if c.set {
			c.Newest = max(c.Newest, level)
			return n
		}
		n = first
	}
	return n
}

// bindArray binds byte arrays, and named array types of numbers.
func bindArray(v reflect.Value) func(*Codec) {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		b := v.Bytes()
		return func(c *Codec) { c.Fixed(b) }
	}
	d := &declared{levels: make([]uint16, v.Len())}
	for i := range v.Len() {
		d.fields = append(d.fields, bind(v.Index(i)))
	}
	return d.code
}

// bindSlice copies all items through one scratch value.
func bindSlice(v reflect.Value) func(*Codec) {
	item := reflect.New(v.Type().Elem()).Elem()
	code := bind(item)
	return func(c *Codec) {
		switch c.form {
		case writing:
			c.writeArray(v.Len())
			for i := range v.Len() {
				item.Set(v.Index(i))
				code(c)
			}
		case reading:
			if !c.next() {
				return
			}
			n, outer := c.array(), c.left
			for i := 0; i < n && c.err == nil; i++ {
				item.SetZero()
				c.left = 1
				code(c)
				v.Set(reflect.Append(v, item))
			}
			c.left = outer
		default:
			c.look(v.Len() > 0)
		}
		item.SetZero()
	}
}

func bindPointer(v reflect.Value) func(*Codec) {
	target := reflect.New(v.Type().Elem()).Elem()
	code := bind(target)
	return func(c *Codec) {
		switch {
		case c.form == writing && v.IsNil():
			c.Buf = append(c.Buf, msgpcode.Nil)
		case c.form == writing:
			target.Set(v.Elem())
			code(c)
		case c.form == reading:
			if !c.skipAbsent() {
				code(c)
				v.Set(reflect.New(target.Type()))
				v.Elem().Set(target)
			}
		default:
			c.look(!v.IsNil())
		}
		target.SetZero()
	}
}
