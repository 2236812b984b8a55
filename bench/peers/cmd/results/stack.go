package main

import (
	"github.com/doorward/doorward/bench/peers/files"
)

// stackSection compares the CPU time of the gateway and the file server together with that of complete S3 servers.
func stackSection(p *page) error {
	full := contents{hasVersions: true, hasHugeFolder: true}
	err := p.withServices([]starter{
		p.startBuiltIn(builtInStack, p.doorward, full),
		p.startShared(sharedStack, p.doorward, contents{hasHugeFolder: true}),
		p.startPeer(minioServer, full, (*files.Stacks).StartMinIO),
	}, func(all []service) error {
		alone := []stackRequest{largePut, largePutWithMD5, largeGet, hugeListing, versionedPut, versionedDelete}
		if err := p.compareServices("stack/1", alone, 1, all); err != nil {
			return err
		}
		concurrent := []stackRequest{newKeyPut, smallPut, smallGet, smallHead, rangeGet, listing, versionedPut, versionedDelete}
		return p.compareServices("stack/32", concurrent, files.MaxClients, all)
	})
	if err != nil {
		return err
	}
	return p.withServices([]starter{
		p.startBuiltIn(builtInStack, p.doorward, contents{}, "--no-sync"),
		p.startShared(sharedStack, p.doorward, contents{}, "--no-sync"),
		p.startPeer(versitygwServer, contents{}, (*files.Stacks).StartVersitygw),
	}, func(all []service) error { return p.compareServices("stack/versitygw", unsyncedRequests, 1, all) })
}

// unsyncedRequests are compared with versitygw.
var unsyncedRequests = []stackRequest{newKeyPut, smallPut, smallGet, smallHead, largePutWithMD5, largeGet}

func (p *page) startBuiltIn(name, program string, c contents, options ...string) starter {
	return starter{name, c, func(s *files.Stacks) (*files.Server, error) { return s.StartBuiltIn(p.ctx, program, name, options...) }}
}

func (p *page) startShared(name, program string, c contents, options ...string) starter {
	return starter{name, c, func(s *files.Stacks) (*files.Server, error) { return s.StartShared(p.ctx, program, name, options...) }}
}
