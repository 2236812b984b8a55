package main

// fleetSection lets many sidecars follow.
func fleetSection(p *page) error {
	sizes := "1,100,1000,5000"
	if p.short {
		sizes = "1,50"
	}
	return p.run("fleet", "--sidecars", sizes)
}

// scaleSection grows.
func scaleSection(p *page) error {
	args := []string{"scale", "--sessions", "1000000"}
	if p.short {
		args = []string{"scale", "--keys", "1000,10000", "--policies", "1000", "--statements", "1,1000", "--sessions", "20000", "--lasting", "5000"}
	}
	return p.run(args...)
}
