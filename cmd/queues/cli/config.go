package cli

// configCommand is "queues config".
type configCommand struct {
	Plan    configPlanCommand    `cmd:"" suggest:"diff validate" help:"Show what applying a configuration file would change."`
	Apply   configApplyCommand   `cmd:"" help:"Apply a configuration file to a running server."`
	Export  configExportCommand  `cmd:"" help:"Print the resources of a server or an AWS account as a configuration file."`
	Convert configConvertCommand `cmd:"" suggest:"import" help:"Convert another tool's definitions to a configuration file."`
	Schema  configSchemaCommand  `cmd:"" help:"Print the JSON Schema of the configuration file."`
}

func (configCommand) Help() string {
	return `See "queues help config-file" for the file's format.`
}
