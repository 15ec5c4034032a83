package sns

// Tag is one tag of a topic. Tags are a list, so a request can repeat a key.
type Tag struct {
	Key   *string `json:"Key"`
	Value *string `json:"Value"`
}

// TagResourceInput is the request of TagResource.
type TagResourceInput struct {
	ResourceARN *string `json:"ResourceArn"`
	Tags        []Tag   `json:"Tags"`
}

// TagResourceOutput is the response of TagResource.
type TagResourceOutput struct{}

// UntagResourceInput is the request of UntagResource.
type UntagResourceInput struct {
	ResourceARN *string  `json:"ResourceArn"`
	TagKeys     []string `json:"TagKeys"`
}

// UntagResourceOutput is the response of UntagResource.
type UntagResourceOutput struct{}

// ListTagsForResourceInput is the request of ListTagsForResource.
type ListTagsForResourceInput struct {
	ResourceARN *string `json:"ResourceArn"`
}

// ListTagsForResourceOutput is the response of ListTagsForResource.
type ListTagsForResourceOutput struct {
	Tags []Tag `json:"Tags"`
}
