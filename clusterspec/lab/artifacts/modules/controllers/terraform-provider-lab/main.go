// The Terraform provider of the lab: a client of the lab's API (provisioning/lab/layers/api.py).
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// As KINDS in provisioning/lab/layers/resources.py.
var kinds = []kind{
	"ssh_key", "sealing_key", "token", "network", "volume", "machine", "cluster", "flux", "realm", "client", "vault_auth",
}

func main() {
	options := providerserver.ServeOpts{Address: "clusterspec.lab/clusterspec/lab"}
	if err := providerserver.Serve(context.Background(), func() provider.Provider { return lab{} }, options); err != nil {
		log.Fatal(err)
	}
}

// Without a timeout: every wait of the API has its own bound.
var client = http.Client{Transport: &http.Transport{
	DisableKeepAlives: true,
	DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", os.Getenv("LAB_API"))
	},
}}

func send(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://lab/"+path, nil)
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", fmt.Errorf("no answer at $LAB_API, which `clusterspec lab layers` serves: %w", err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s", body)
	}
	return string(body), err
}

type lab struct{}

func (lab) Metadata(_ context.Context, _ provider.MetadataRequest, out *provider.MetadataResponse) {
	out.TypeName = "lab"
}

func (lab) Schema(context.Context, provider.SchemaRequest, *provider.SchemaResponse) {}

func (lab) Configure(ctx context.Context, _ provider.ConfigureRequest, out *provider.ConfigureResponse) {
	if _, err := send(ctx, "begin"); err != nil {
		out.Diagnostics.AddError("Cannot reach the lab", err.Error())
	}
}

func (lab) DataSources(context.Context) []func() datasource.DataSource { return nil }

func (lab) Resources(context.Context) (all []func() resource.Resource) {
	for _, each := range kinds {
		all = append(all, func() resource.Resource { return each })
	}
	return all
}

// A kind is a type of resource. All have the same attributes: the inventory has their settings.
type kind string

type object struct {
	Name types.String `tfsdk:"name"`
	ID   types.String `tfsdk:"id"`
}

type planOrState interface {
	Get(context.Context, any) diag.Diagnostics
}

// call returns the object with the id that the lab observes after the verb; it is empty if there is no such object.
func (k kind) call(ctx context.Context, verb string, from planOrState, problems *diag.Diagnostics) (found object, ok bool) {
	if problems.Append(from.Get(ctx, &found)...); problems.HasError() {
		return found, false
	}
	path := fmt.Sprintf("%s/%s/%s", verb, k, url.PathEscape(found.Name.ValueString()))
	if verb == "delete" {
		path += "/" + url.PathEscape(found.ID.ValueString())
	}
	id, err := send(ctx, path)
	if err != nil {
		problems.AddError(fmt.Sprintf("Cannot %s the %s %s", verb, k, found.Name), err.Error())
	}
	found.ID = types.StringValue(id)
	return found, err == nil
}

func (k kind) Metadata(_ context.Context, in resource.MetadataRequest, out *resource.MetadataResponse) {
	out.TypeName = in.ProviderTypeName + "_" + string(k)
}

func (kind) Schema(_ context.Context, _ resource.SchemaRequest, out *resource.SchemaResponse) {
	out.Schema.Attributes = map[string]schema.Attribute{
		"name": schema.StringAttribute{
			Required:      true,
			PlanModifiers: []planmodifier.String{stringplanmodifier.RequiresReplace()},
		},
		"id": schema.StringAttribute{Computed: true},
	}
}

func (k kind) Create(ctx context.Context, in resource.CreateRequest, out *resource.CreateResponse) {
	if made, ok := k.call(ctx, "create", in.Plan, &out.Diagnostics); ok {
		out.Diagnostics.Append(out.State.Set(ctx, made)...)
	}
}

func (k kind) Read(ctx context.Context, in resource.ReadRequest, out *resource.ReadResponse) {
	found, ok := k.call(ctx, "read", in.State, &out.Diagnostics)
	if ok && found.ID.ValueString() == "" {
		out.State.RemoveResource(ctx)
	} else if ok {
		out.Diagnostics.Append(out.State.Set(ctx, found)...)
	}
}

func (k kind) Update(_ context.Context, _ resource.UpdateRequest, out *resource.UpdateResponse) {
	out.Diagnostics.AddError("Cannot update the "+string(k), "Its only argument forces a replacement.")
}

func (k kind) Delete(ctx context.Context, in resource.DeleteRequest, out *resource.DeleteResponse) {
	k.call(ctx, "delete", in.State, &out.Diagnostics)
}
