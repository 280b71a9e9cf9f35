# Builds what a release ships. The Makefile includes this file.

# The selection decides the features, and so what the bills of materials have to list.
BUILD_SHIPPED := $(CARGO) build $(FLAGS) --profile dist \
  $(addprefix --package ,$(shell cat packaging/charter/shipped-crates.txt))

.PHONY: package images package-charts package-sdks

package: need-cargo need-cc ## build Debian packages, archives and a wheel of the program, in target/packages
	$(SETUP) python
	$(BUILD_SHIPPED)
	packaging/charter/package.sh $(BUILT)/dist/charter target/packages
	packaging/agent/package.sh $(BUILT)/dist/charter target/packages
	packaging/kubernetes/package.sh $(BUILT)/dist/charter target/packages
	python3 packaging/charter/build_wheel.py $(BUILT)/dist/charter target/packages

images: need-cargo need-cc ## build the images of the server and the connector, in target/images; needs no engine
	$(SETUP) python
	$(BUILD_SHIPPED) $(addprefix --bin ,charter charter-module-acl charter-module-minetest charter-kubernetes)
	python3 packaging/charter/build_images.py $(BUILT)/dist target/images

package-charts: ## pack the Helm charts, in target/packages
	$(SETUP) helm
	helm package --destination target/packages packaging/charter/chart packaging/kubernetes/chart

package-sdks: ## build the packages of the SDKs, in target/packages
	$(SETUP) python node sdk-typescript
	for sdk in python typescript go; do sdks/$$sdk/check.sh package $(CURDIR)/target/packages; done
